"""The HTTPS interface of one replica."""

import base64
import http.client
import json
import socket
import ssl
import time

from typing import Any, Dict, Optional, Tuple

from ansible.module_utils.clusterctl_certificate import client_context
from ansible.module_utils.clusterctl_network import with_port
from ansible.module_utils.clusterctl_problem import Problem


def trusting_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


class Connection(http.client.HTTPSConnection):
    """Goes to one replica, and wants the certificate that all replicas show: it names the registry, not the node."""

    def __init__(self, address: str, port: int, name: str, context: ssl.SSLContext, timeout: float) -> None:
        super().__init__(name, port, timeout=timeout, context=context)
        self.place, self.tls, self.seconds = (address, port), context, timeout

    def connect(self) -> None:
        """As the parent does, with another address than the name."""
        plain = socket.create_connection(self.place, self.seconds)
        try:
            self.sock = self.tls.wrap_socket(plain, server_hostname=self.host)
        except Exception:
            plain.close()
            raise


class Web:
    """Questions to one replica. `name` is the host name or address under which clients reach the registry.

    With None as `authority` any certificate will do, which is only for questions without a secret.
    """

    def __init__(
        self,
        address: str,
        port: int,
        name: str,
        authority: Optional[str],
        account: Tuple[str, str] = ("", ""),
        timeout: float = 10,
    ) -> None:
        self.address, self.port, self.name, self.authority = address, port, name, authority
        self.account, self.timeout = account, timeout

    @property
    def place(self) -> str:
        return str(with_port(self.address, self.port))

    def _connect(self) -> Connection:
        try:
            context = trusting_context() if self.authority is None else client_context(self.authority)
        except (ssl.SSLError, ValueError):
            raise Problem("the authority of the registry is no certificate") from None
        connection = Connection(self.address, self.port, self.name, context, self.timeout)
        try:
            connection.connect()
        except (ssl.SSLError, ssl.CertificateError) as error:
            raise Problem(
                "%s shows a certificate that clients do not trust: %s"
                % (self.place, getattr(error, "verify_message", "") or error)
            ) from None
        except OSError as error:
            raise Problem("%s does not answer: %s" % (self.place, error.strerror or error)) from None
        return connection

    def ask(self, path: str, method: str = "GET", body: Any = None, log_in: bool = False) -> Tuple[int, Any]:
        """(status, decoded answer, or None if it is no JSON)"""
        headers = {"Content-Type": "application/json"}
        if log_in:
            headers["Authorization"] = "Basic " + base64.b64encode(":".join(self.account).encode()).decode()
        connection = self._connect()
        try:
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            answer = connection.getresponse()
            status, text = answer.status, answer.read().decode("utf-8", "replace")
        except (OSError, http.client.HTTPException) as error:
            raise Problem("%s%s does not answer: %s" % (self.place, path, error or type(error).__name__)) from None
        finally:
            connection.close()
        try:
            return status, json.loads(text)
        except ValueError:
            return status, None

    def trouble(self) -> str:
        """What is wrong with the replica as it says itself, or ""."""
        try:
            status, answer = self.ask("/_ping")
        except Problem as problem:
            return str(problem)
        if status == 200:
            return ""
        reason = answer.get("Error") if isinstance(answer, dict) else ""
        return "the replica is not healthy: %s" % (reason or "HTTP status %d" % status)

    def members(self) -> Dict[str, str]:
        """{replica id: "OK" or what is wrong with it} of all that the registry counts."""
        # It asks all replicas first, also those that are gone.
        patient = Web(self.address, self.port, self.name, self.authority, self.account, timeout=60)
        status, answer = patient.ask("/api/v0/meta/cluster_status", log_in=True)
        if status == 401:
            raise Problem(
                "%s refuses the administrator %s: the registry asks UCP, which does not answer it or does not know this"
                " password" % (self.place, self.account[0])
            )
        found = answer.get("replica_health") if isinstance(answer, dict) else None
        if status != 200 or not isinstance(found, dict):
            raise Problem("%s does not tell the members of the registry: HTTP status %d" % (self.place, status))
        return {str(replica): str(state) for replica, state in found.items()}

    def seconds_left(self) -> Optional[float]:
        """How long the certificate is valid; None when clients do not trust it."""
        try:
            connection = self._connect()
        except Problem:
            return None
        channel: Any = connection.sock
        try:
            return ssl.cert_time_to_seconds(channel.getpeercert()["notAfter"]) - time.time()
        finally:
            connection.close()

    def certificate(self) -> str:
        """The certificate that is shown, trusted or not (PEM); "" when nobody answers."""
        connection = Connection(self.address, self.port, self.name, trusting_context(), self.timeout)
        try:
            connection.connect()
            channel: Any = connection.sock
            return ssl.DER_cert_to_PEM_cert(channel.getpeercert(True))
        except OSError:
            return ""
        finally:
            connection.close()
