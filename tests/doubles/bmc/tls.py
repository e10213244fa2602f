"""The stand-ins for UCS Manager and Cisco IMC share this HTTPS server."""

import contextlib
import datetime
import hashlib
import http.server
import ipaddress
import ssl
import tempfile
import threading
import warnings

from typing import Any, Callable, Dict, List, NamedTuple, Optional

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from .server import Server, StandIn


class Request(NamedTuple):
    method: str
    path: str
    headers: Any
    body: bytes


class Reply(NamedTuple):
    status: int
    body: bytes = b""
    headers: Dict[str, str] = {}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    close_connection = True
    server: Any

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        reply = self.server.stand_in.serve(Request(self.command, self.path, self.headers, body))
        if reply is None:
            self.close_connection = True
            return
        self.send_response(reply.status)
        for name, value in {
            "Content-Length": str(len(reply.body)),
            "Connection": "close" if self.close_connection else "keep-alive",
            **reply.headers,
        }.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(reply.body)

    do_POST = do_PATCH = do_DELETE = do_GET

    def log_message(self, format: str, *args: Any) -> None:  # pylint: disable=redefined-builtin
        """Nothing is written."""


class Listener(http.server.ThreadingHTTPServer):
    def __init__(self, port: int, stand_in: "TlsStandIn") -> None:
        self.stand_in = stand_in
        super().__init__(("127.0.0.1", port), Handler)

    def finish_request(self, request: Any, client_address: Any) -> None:
        with contextlib.suppress(OSError), self.stand_in.context.wrap_socket(request, server_side=True) as connection:
            Handler(connection, client_address, self)


class TlsStandIn(StandIn):
    def __init__(
        self, servers: List[Server], user: str = "ops", password: str = "s3cret&<pass>", port: int = 0
    ) -> None:
        super().__init__(servers, user, password)
        self.requests: List[Request] = []
        self.logins: List[str] = []
        self.refused_logins = 0
        self.read_only = False
        self.lose_answers = 0
        self.intercept: Callable[[Request], Optional[Reply]] = lambda request: None
        self.lock = threading.RLock()
        self.new_certificate()
        self.listener = Listener(port, self)
        self.port = self.listener.server_address[1]
        threading.Thread(target=self.listener.serve_forever, args=(0.02,), daemon=True).start()

    def new_certificate(self, old_tls: bool = False) -> None:
        """The certificate signs itself, so it also serves as the CA. With `old_tls`, the server speaks nothing newer
        than TLS 1.0.
        """
        key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.now(datetime.timezone.utc)
        name, day = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "stand-in")]), datetime.timedelta(days=1)
        builder = x509.CertificateBuilder(
            name, name, key.public_key(), x509.random_serial_number(), now - day, now + day
        )
        builder = builder.add_extension(
            x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))]), False
        )
        certificate = builder.sign(key, hashes.SHA256())
        self.ca = certificate.public_bytes(serialization.Encoding.PEM).decode()
        self.fingerprint = hashlib.sha256(certificate.public_bytes(serialization.Encoding.DER)).hexdigest()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        if old_tls:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore", DeprecationWarning)
                context.minimum_version = context.maximum_version = ssl.TLSVersion.TLSv1
            context.set_ciphers("DEFAULT:@SECLEVEL=0")
        with tempfile.NamedTemporaryFile() as both:
            both.write(
                key.private_bytes(
                    serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
                )
                + self.ca.encode()
            )
            both.flush()
            context.load_cert_chain(both.name)
        self.context = context

    @property
    def open_logins(self) -> int:
        return len(self.logins)

    def settings(self, name: str = "bmc1") -> Dict[str, Any]:
        return dict(super().settings(name), fingerprint=self.fingerprint)

    def serve(self, request: Request) -> Optional[Reply]:
        """Returns None to hang up without an answer."""
        self.requests.append(request)
        reply = self.intercept(request)
        with self.lock:
            orders = len(self.orders)
            reply = reply or self.answer(request)
            if len(self.orders) > orders and self.lose_answers:
                self.lose_answers -= 1
                return None
        return reply

    def answer(self, request: Request) -> Reply:
        raise NotImplementedError

    def close(self) -> None:
        self.listener.shutdown()
        self.listener.server_close()
        super().close()
