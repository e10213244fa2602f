"""Downloads a file on the node.

Ansible's open_url is not used, because that of 2.14 has no HTTPS on Python 3.12 and later.
"""

import contextlib
import glob
import http.client
import netrc
import os
import re
import shutil
import ssl
import urllib.parse
import urllib.request

from typing import Any

from ansible.module_utils.clusterctl_certificate import client_context
from ansible.module_utils.clusterctl_problem import Problem

# Ansible trusts the files in these folders even if they are not in the system's bundle, and sites may rely on that.
AUTHORITY_FOLDERS = (
    "/etc/ssl/certs",
    "/etc/pki/ca-trust/extracted/pem",
    "/etc/pki/tls/certs",
    "/usr/share/ca-certificates/cacert.org",
    "/etc/ansible",
)


def without_account(text: str) -> str:
    """Removes the user and the password from each URL."""
    return re.sub(r"//[^/]*@", "//", text)


def tls_context() -> ssl.SSLContext:
    context: ssl.SSLContext = client_context()
    for folder in AUTHORITY_FOLDERS:
        for path in glob.glob(folder + "/*.crt") + glob.glob(folder + "/*.pem"):
            with contextlib.suppress(OSError):
                context.load_verify_locations(path)
    return context


def open_source(url: str, seconds: int) -> Any:
    """The account comes from the URL or from .netrc, and does not follow a redirect to another server."""
    parts, accounts = urllib.parse.urlsplit(url), urllib.request.HTTPPasswordMgrWithPriorAuth()
    server = parts.netloc.rpartition("@")[2]
    if parts.username is None:
        with contextlib.suppress(OSError, netrc.NetrcParseError):
            login = netrc.netrc(os.environ.get("NETRC")).authenticators(parts.hostname or "")
            if login:
                accounts.add_password(None, server, login[0], login[2] or "", is_authenticated=True)
    elif parts.scheme != "ftp":
        accounts.add_password(None, server, parts.username, parts.password or "")
        url = parts._replace(netloc=server).geturl()
    opener = urllib.request.build_opener(
        urllib.request.HTTPSHandler(context=tls_context()),
        urllib.request.HTTPBasicAuthHandler(accounts),
        urllib.request.HTTPDigestAuthHandler(accounts),
    )
    return opener.open(urllib.request.Request(url, headers={"User-Agent": "clusterctl"}), timeout=seconds)


def download(url: str, target: Any, seconds: int) -> None:
    """Writes what is behind the URL to an open file. Proxies come from the environment."""
    try:
        with open_source(url, seconds) as source:
            shutil.copyfileobj(source, target)
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise Problem(
            "downloading %s: %s; set volplugin_archive to a mirror, or to a file on the control host"
            % (without_account(url), without_account(str(getattr(error, "reason", "") or error)))
        ) from None
