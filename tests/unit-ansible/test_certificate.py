"""When certificates end, as verify facts tell it."""

import subprocess
import time
import types

from ansible.module_utils.clusterctl_certificate import first_end


def run_command(command):
    done = subprocess.run(command, capture_output=True, text=True)
    return done.returncode, done.stdout, done.stderr


def test_the_earliest_end_counts(tmp_path):
    paths = []
    for days in (400, 100):
        paths.append(str(tmp_path / ("%d.crt" % days)))
        subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "ec",
                "-pkeyopt",
                "ec_paramgen_curve:P-256",
                "-nodes",
                "-days",
                str(days),
                "-subj",
                "/CN=x",
                "-keyout",
                str(tmp_path / "key"),
                "-out",
                paths[-1],
            ],
            check=True,
            capture_output=True,
        )
    module = types.SimpleNamespace(run_command=run_command)
    day = time.strftime("%Y-%m-%d", time.gmtime(time.time() + 100 * 86400 - 60))
    assert first_end(module, paths)[:10] in (day, time.strftime("%Y-%m-%d", time.gmtime(time.time() + 100 * 86400)))
    assert first_end(module, [str(tmp_path / "none")]) == ""
