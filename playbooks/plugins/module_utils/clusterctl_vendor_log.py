"""Reads the output of a vendor's tool, and keeps that of a failure on the node."""

import json
import os
import re

from typing import List, Sequence, Tuple

LOGS = "/var/log/clusterctl-vendor"
LONGEST_LOG = 4 << 20

COLOUR = re.compile(r"\x1b\[[0-9;]*[A-Za-z]")
# These secrets are masked even if the run does not know them.
UNKNOWN_SECRETS = re.compile(
    r"-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----|(?<=random admin password: )[^\s\"]+", re.S
)
LOG_LINE = re.compile(r'^time="[^"]*" level=(\w+) msg=("(?:[^"\\]|\\.)*"|\S*)')
TERMINAL_LINE = re.compile(r"^(DEBU|INFO|WARN|ERRO|FATA)\[\d+\] ?(.*)")
LEVELS = {"DEBU": "debug", "INFO": "info", "WARN": "warning", "ERRO": "error", "FATA": "fatal"}
# The docker command and the engine write no levels.
PLAIN_ERROR = re.compile(r"^(docker: |Error: |Error response from daemon: )")


def unquoted(text: str) -> str:
    try:
        return str(json.loads(text)) if text.startswith('"') else text
    except ValueError:
        return text.strip('"')


def log_line(line: str) -> Tuple[str, str]:
    """(level, text) of one line; the level is "" for lines that are no messages."""
    found = LOG_LINE.match(line)
    if found:
        return found.group(1), unquoted(found.group(2))
    found = TERMINAL_LINE.match(line)
    if found:
        return LEVELS[found.group(1)], found.group(2)
    if line.startswith("{"):
        try:
            entry = json.loads(line)
            return str(entry["level"]), str(entry["msg"])
        except (ValueError, KeyError, TypeError):
            pass
    return ("error" if PLAIN_ERROR.match(line) else ""), line


def messages(output: str) -> List[Tuple[str, str]]:
    """[(level, text)] of everything that a tool has written."""
    return [log_line(line.rstrip()) for line in COLOUR.sub("", output).splitlines() if line.strip()]


def masked(text: str, secrets: Sequence[str]) -> str:
    """Returns the text without secrets, also where a log line has quoted them."""
    spellings = {
        spelling for secret in secrets for spelling in (secret.strip(), json.dumps(secret.strip())[1:-1]) if spelling
    }
    for secret in sorted(spellings, key=len, reverse=True):
        text = text.replace(secret, "***")
    return UNKNOWN_SECRETS.sub("***", text)


def complaint(output: str, secrets: Sequence[str]) -> str:
    """The last errors in one line, without secret values."""
    errors = [text for level, text in messages(output) if level in ("error", "fatal")]
    return masked("; ".join(dict.fromkeys(errors[-3:])), secrets)[-1000:]


def keep_log(step: str, output: str, secrets: Sequence[str]) -> str:
    """Saves the output of a failed step and returns its path, or "" if there is none or the disk is full."""
    if not output:
        return ""
    path = os.path.join(LOGS, step + ".log")
    try:
        os.makedirs(LOGS, 0o700, exist_ok=True)
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as handle:
            handle.write(masked(COLOUR.sub("", output), secrets)[-LONGEST_LOG:] + "\n")
    except OSError:
        return ""
    return path
