"""The HTTPS interface of a UCP controller: its health, the nodes of the cluster, the containers on all of them."""

import http.client
import json
import ssl
import time

from typing import Any, Dict, List, Optional, Tuple
from urllib.parse import urlencode

from ansible.module_utils.clusterctl_problem import Problem

PARTIAL_CHAIN = 0x80000  # X509_V_FLAG_PARTIAL_CHAIN: an authority below another one is trusted, too
ALL_NODES = (
    3  # A question about all nodes takes as long as the slowest of them: it may take so many times longer than others.
)
AFTER_REFUSAL = 30  # A refused password is not tried again for so many seconds.


class Session:
    """The one login of a module run, which holds on all controllers.

    An account has only ten sessions, and each further one ends the least recently used: that of the administrator's
    browser, or of DTR's tool.
    """

    def __init__(self) -> None:
        self.token = ""
        self.controller: Optional["Ucp"] = None  # It has answered last.
        self.refused_at = 0.0

    def end(self) -> None:
        if self.token and self.controller:
            self.controller.log_out()


class Ucp:
    """One controller, with the account of an administrator.

    Without `authority` the controller is asked for it first. That is safe on the controller itself. Elsewhere, take the
    authority from there and give it. The name in the certificate is not compared with the address: an operator's own
    certificate may name the balancer only.
    """

    def __init__(
        self,
        address: str,
        port: int = 443,
        username: str = "",
        password: str = "",
        authority: Optional[str] = None,
        timeout: float = 20,
        session: Optional[Session] = None,
    ) -> None:
        self.address, self.port, self.timeout = address, port, timeout
        self.account = {"username": username, "password": password}
        self.trusted = authority
        self.session = session or Session()

    @property
    def url(self) -> str:
        host = "[%s]" % self.address if ":" in self.address else self.address
        return "https://%s" % host + ("" if self.port == 443 else ":%d" % self.port)

    # ---- requests -----------------------------------------------------------------------------

    def _context(self, verify: bool) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        if not verify:
            context.verify_mode = ssl.CERT_NONE
            return context
        try:
            context.load_verify_locations(cadata=self.authority())
        except (ssl.SSLError, ValueError):
            raise Problem("%s/ca holds no certificate" % self.url) from None
        context.verify_flags |= PARTIAL_CHAIN
        return context

    def _connect(self, verify: bool, patience: float = 1) -> http.client.HTTPSConnection:
        connection = http.client.HTTPSConnection(
            self.address, self.port, timeout=self.timeout * patience, context=self._context(verify)
        )
        try:
            connection.connect()
        except ssl.SSLError as error:
            wrong = getattr(error, "verify_message", "")
            raise Problem(
                "%s shows a certificate that its authority did not sign (%s)" % (self.url, wrong)
                if wrong
                else "%s does not speak TLS: %s" % (self.url, error.reason or error)
            ) from None
        except OSError as error:
            raise Problem("%s does not answer: %s" % (self.url, error.strerror or error)) from None
        return connection

    def _ask(
        self, method: str, path: str, body: Any = None, verify: bool = True, patience: float = 1, token: str = ""
    ) -> Tuple[int, str, Dict[str, str]]:
        """(status, text, headers in lower case)"""
        headers = {"Authorization": "Bearer " + token} if token else {}
        data = None
        if body is not None:
            headers["Content-Type"], data = "application/json", json.dumps(body)
        connection = self._connect(verify, patience)
        try:
            connection.request(method, path, data, headers)
            answer = connection.getresponse()
            return (
                answer.status,
                answer.read().decode("utf-8", "replace"),
                {key.lower(): value for key, value in answer.getheaders()},
            )
        except (OSError, http.client.HTTPException) as error:
            raise Problem("%s%s does not answer: %s" % (self.url, path, error or type(error).__name__)) from None
        finally:
            connection.close()

    def _log_in(self) -> None:
        self.session.token = ""
        if time.time() >= self.session.refused_at + AFTER_REFUSAL:
            status, text, _headers = self._ask("POST", "/auth/login", self.account)
            self.session.refused_at = time.time() if status == 401 else 0.0
        if self.session.refused_at:
            raise Problem(
                "%s refuses the administrator %s: set ucp_admin_username and ucp_admin_password to an account that"
                " UCP has" % (self.url, self.account["username"])
            )
        try:
            self.session.token, self.session.controller = str(json.loads(text)["auth_token"]), self
        except (ValueError, KeyError, TypeError):
            raise Problem("%s/auth/login answers with status %d" % (self.url, status)) from None

    def log_out(self) -> None:
        """A failure does no harm: the session then expires by itself."""
        token, self.session.token = self.session.token, ""
        try:
            self._ask("POST", "/id/logout", token=token, patience=0.25)
        except Problem:
            pass

    def call(self, method: str, path: str, body: Any = None, patience: float = 1) -> Any:
        """The decoded answer to an administrator; None when it is empty.

        `patience` multiplies the time that the answer may take.
        """
        status, text = 401, ""
        if self.session.token:
            status, text, _headers = self._ask(method, path, body, patience=patience, token=self.session.token)
        if status == 401:
            self._log_in()
            status, text, _headers = self._ask(method, path, body, patience=patience, token=self.session.token)
        self.session.controller = self
        try:
            value = json.loads(text) if text.strip() else None
        except ValueError:
            value = text
        if status >= 400:
            message = value.get("message") if isinstance(value, dict) else ""
            raise Problem(
                "%s%s answers with status %d%s"
                % (self.url, path.partition("?")[0], status, ": %s" % message if message else "")
            )
        return value

    def _list(self, path: str) -> List[Dict[str, Any]]:
        value = self.call("GET", path, patience=ALL_NODES)
        if not isinstance(value, list):
            raise Problem("%s%s answers with something else than a list" % (self.url, path.partition("?")[0]))
        return value

    # ---- what it tells ------------------------------------------------------------------------

    def authority(self) -> str:
        """The certificate (PEM) of the authority that signs what controllers show."""
        if not self.trusted:
            status, text, _headers = self._ask("GET", "/ca", verify=False)
            if status != 200 or "BEGIN CERTIFICATE" not in text:
                raise Problem("%s/ca answers with status %d and no certificate" % (self.url, status))
            self.trusted = text
        return self.trusted

    def ping(self) -> Dict[str, Any]:
        """{"healthy", "message", "version"}. The controller looks at all its parts.

        `message` says what is wrong, `version` may be empty.
        """
        try:
            status, text, headers = self._ask("GET", "/_ping")
        except Problem as problem:
            return {"healthy": False, "message": str(problem), "version": ""}
        detail = " ".join(text.split())[:200]
        return {
            "healthy": status == 200,
            "version": (headers.get("ucp-version") or "").partition(" ")[0],
            "message": (
                ""
                if status == 200
                else "%s/_ping answers with status %d%s" % (self.url, status, ": " + detail if detail else "")
            ),
        }

    def names(self) -> List[str]:
        """Names and addresses in the certificate that the controller shows."""
        connection = self._connect(True)
        channel: Any = connection.sock
        try:
            shown = channel.getpeercert() or {}
        finally:
            connection.close()
        return [value for kind, value in shown.get("subjectAltName", ()) if kind in ("DNS", "IP Address")]

    def nodes(self) -> List[Dict[str, Any]]:
        """All nodes in the form of the engine's interface.

        Status.State and Status.Message are what UCP thinks of them.
        """
        return self._list("/nodes")

    def containers(self, filters: Optional[Dict[str, List[str]]] = None) -> List[Dict[str, Any]]:
        """Containers of all nodes, also stopped ones. Their names look like /NODE/NAME."""
        return self._list(
            "/containers/json?"
            + urlencode(dict({"all": "true"}, **({"filters": json.dumps(filters)} if filters else {})))
        )
