"""Sends HTTPS requests to one BMC, and to nobody else: http.client follows no redirect and knows no proxy.

Each request has a connection of its own, whose certificate is checked before anything is sent. So a BMC that closes
idle connections never makes an order look lost.
"""

import contextlib
import hashlib
import http.client
import socket
import ssl
import threading
import warnings

from typing import Dict, NamedTuple, Optional

from .model import Bmc, Lost, Problem

CONNECT_SECONDS = 10
ANSWER_SECONDS = 60


class Answer(NamedTuple):
    status: int
    body: bytes
    etag: str


def tls_context(bmc: Bmc, ca: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.set_ciphers("ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES:DHE+AES:!aNULL:!PSK:@SECLEVEL=2")
    if bmc.old_tls:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)
            context.minimum_version = ssl.TLSVersion.TLSv1
        context.set_ciphers("DEFAULT:!aNULL:!eNULL:@SECLEVEL=0")
        context.options |= 4  # This is OP_LEGACY_SERVER_CONNECT, which Python names only from 3.12 on.
    if not ca:
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        return context
    try:
        context.load_verify_locations(cadata=ca.encode("ascii", "ignore").decode())
    except (ssl.SSLError, ValueError):
        raise Problem(
            "bmc_certificate", "the CA of %s is no certificate in PEM format" % bmc.name, "give another file"
        ) from None
    context.verify_flags |= ssl.VerifyFlags["VERIFY_X509_PARTIAL_CHAIN"]  # The CA may be an intermediate one.
    return context


def fingerprint_of(connection: ssl.SSLSocket) -> str:
    return hashlib.sha256(connection.getpeercert(binary_form=True) or b"").hexdigest()


def reason_of(error: Exception) -> str:
    if isinstance(error, socket.timeout):
        return "timed out"
    return str(getattr(error, "reason", None) or getattr(error, "strerror", None) or type(error).__name__)


class Https:
    def __init__(self, bmc: Bmc, most_bytes: int) -> None:
        self.bmc, self.most_bytes = bmc, most_bytes
        self.context = tls_context(bmc, bmc.ca)

    def handshake(self, context: ssl.SSLContext) -> ssl.SSLSocket:
        bmc = self.bmc
        try:
            plain = socket.create_connection((bmc.host, bmc.port), CONNECT_SECONDS)
        except (OSError, UnicodeError) as error:
            raise bmc.unreachable(reason_of(error)) from None
        try:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return context.wrap_socket(plain, server_hostname=bmc.host)
        except ssl.SSLCertVerificationError as error:
            with self.handshake(tls_context(bmc, "")) as unchecked:
                raise self.distrust(
                    unchecked, "does not fit its CA (%s)" % bmc.words(error.verify_message).rstrip(".")
                ) from None
        except ssl.SSLError as error:
            hint = (
                "check its port" if bmc.old_tls else "check its port, or allow old TLS if its firmware has no TLS 1.2"
            )
            raise Problem(
                "bmc_unreachable", "TLS with %s at %s has failed (%s)" % (bmc.name, bmc.address, reason_of(error)), hint
            ) from None
        except OSError as error:
            raise bmc.unreachable(reason_of(error)) from None
        finally:
            plain.close()

    def distrust(self, connection: ssl.SSLSocket, why: str) -> Problem:
        seen = fingerprint_of(connection)
        return Problem(
            "bmc_certificate",
            "the certificate of %s %s" % (self.bmc.name, why),
            "its fingerprint is " + seen,
            fingerprint=seen,
        )

    def connect(self) -> ssl.SSLSocket:
        """Returns a connection that may carry the password."""
        connection, pin = self.handshake(self.context), self.bmc.fingerprint
        if fingerprint_of(connection) == pin or (self.bmc.ca and not pin):
            return connection
        with connection:
            raise self.distrust(connection, "is not the one that was accepted" if pin else "has not been accepted yet")

    def request(
        self,
        method: str,
        path: str,
        body: Optional[bytes],
        headers: Dict[str, str],
        connection: Optional[ssl.SSLSocket] = None,
    ) -> Answer:
        """Raises Lost if the request may have arrived, and another Problem if it has not.

        `connection` comes from `connect`.
        """
        client = http.client.HTTPConnection(self.bmc.host, self.bmc.port)
        client.auto_open = 0
        client.sock = checked = connection or self.connect()
        checked.settimeout(None)
        late = threading.Event()

        def give_up() -> None:
            late.set()
            with contextlib.suppress(OSError):
                socket.socket.shutdown(checked, socket.SHUT_RDWR)

        # A socket's own timeout starts again with each byte, so it would not end an answer that trickles.
        timer = threading.Timer(ANSWER_SECONDS, give_up)
        timer.daemon = True
        try:
            timer.start()
            client.request(
                method, path, body, dict(headers, Host=self.bmc.address.removesuffix(":443"), Connection="close")
            )
            with client.getresponse() as response:
                answer = Answer(response.status, response.read(self.most_bytes + 1), response.getheader("ETag", ""))
                if len(answer.body) > self.most_bytes:
                    raise self.bmc.garbled("with more than %d MiB" % (self.most_bytes >> 20))
                if late.is_set() or response.length:
                    raise http.client.IncompleteRead(b"")
            return answer
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise Lost.after(
                self.bmc.unreachable("timed out" if late.is_set() else "its answer broke off: " + reason_of(error))
            ) from None
        finally:
            timer.cancel()
            client.close()
