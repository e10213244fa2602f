"""volcli, the command line of volplugin, on this node."""

import re
import subprocess

from typing import List, Tuple

from ansible.module_utils.volplugin_layout import HOME


def reason_in(text: str) -> str:
    """Returns the line that says what is wrong. volcli prints the apiserver's answer first, and then `Error: ` with
    only the status.
    """
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    for number, line in enumerate(lines):
        found = re.search(r'(?:^Error: |level=fatal msg=")(.+?)"?$', line)
        if found and number and "Response Status Code was" in line:
            return " ".join(lines[:number])[:300]
        if found:
            return found.group(1).replace('\\"', '"')[-300:]
    return lines[-1][-300:] if lines else "no answer"


def volcli(apiserver: str, words: List[str], given: str = "", seconds: int = 20) -> Tuple[bool, str]:
    """(it worked, what it said). `apiserver`: HOST:PORT. `given` goes to its standard input."""
    command = ["%s/volcli" % HOME, "--apiserver", apiserver] + words
    try:
        done = subprocess.run(
            command,
            input=given,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            universal_newlines=True,
            timeout=seconds,
            check=False,
        )
    except subprocess.TimeoutExpired:
        return False, "%s did not end within %d s" % (" ".join(["volcli"] + words), seconds)
    except OSError as error:
        return False, "volcli: %s" % error.strerror
    return done.returncode == 0, done.stdout if done.returncode == 0 else reason_in(done.stderr or done.stdout)
