"""Verifies the certificates of servers, and tells when a certificate ends."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import ssl
import time

from typing import Any, Iterable

# `openssl x509` would first read all public authorities of the system, which takes five times as long as its work.
X509 = ["env", "SSL_CERT_FILE=/dev/null", "openssl", "x509"]


def client_context(authority: str = "") -> ssl.SSLContext:
    """Trusts this authority, or else those of the system.

    Python 3.13 would also refuse certificates that Docker, curl and older Pythons accept, such as an authority without
    the extension keyUsage.
    """
    context = ssl.create_default_context(cadata=authority or None)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


def as_fact(seconds: float) -> str:
    """Seconds since 1970 as the controller reads them."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


def end_in(output: str) -> float:
    """Reads what `openssl x509 -enddate` prints."""
    return ssl.cert_time_to_seconds(output.strip().split("=", 1)[-1])


def first_end(module: Any, paths: Iterable[str]) -> str:
    """The earliest end of the certificates in these files, or "" when none can be read."""
    ends = []
    for path in paths:
        code, out, _error = module.run_command(X509 + ["-in", path, "-noout", "-enddate"])
        if code == 0:
            ends.append(end_in(out))
    return as_fact(min(ends)) if ends else ""
