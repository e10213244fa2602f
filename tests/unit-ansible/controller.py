"""A stand-in for a UCP controller: HTTPS with an authority of its own, and answers that a test chooses."""

import http.server
import json
import ssl
import subprocess
import threading


def openssl(*words):
    subprocess.run(["openssl", *words], check=True, capture_output=True)


def authority(folder, name):
    """Key and certificate of a new authority."""
    key, certificate = folder / (name + ".key"), folder / (name + ".pem")
    openssl(
        "req",
        "-x509",
        "-newkey",
        "ec",
        "-pkeyopt",
        "ec_paramgen_curve:P-256",
        "-nodes",
        "-days",
        "2",
        "-subj",
        "/CN=" + name,
        "-keyout",
        str(key),
        "-out",
        str(certificate),
    )
    return key, certificate


class Controller:
    """`answers` maps "METHOD /path" to (status, value); requests are in `asked`.

    Everything but /_ping, /ca and the login needs the token.
    """

    def __init__(self, folder, answers, names=("127.0.0.1",), signed_by_another=False):
        self.answers, self.asked = answers, []
        self.sessions, self.tokens_seen = set(), []
        self.ca = authority(folder, "ca")
        signer = authority(folder, "other") if signed_by_another else self.ca
        openssl(
            "req",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-subj",
            "/CN=ucp",
            "-keyout",
            str(folder / "server.key"),
            "-out",
            str(folder / "server.csr"),
        )
        (folder / "names").write_text(
            "subjectAltName=" + ",".join(("IP:" if name[0].isdigit() else "DNS:") + name for name in names)
        )
        openssl(
            "x509",
            "-req",
            "-in",
            str(folder / "server.csr"),
            "-CA",
            str(signer[1]),
            "-CAkey",
            str(signer[0]),
            "-CAcreateserial",
            "-days",
            "2",
            "-extfile",
            str(folder / "names"),
            "-out",
            str(folder / "server.pem"),
        )
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "server.pem", folder / "server.key")
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self.handler())
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.port = self.server.server_address[1]
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def answer(self, request, path, body, token):
        self.tokens_seen += [path] if token else []
        if path == "/ca":
            return 200, self.ca[1].read_text()
        if path == "/auth/login":
            fits = json.loads(body) == {"username": "admin", "password": "right"}
            if not fits:
                return 401, {"message": "no"}
            self.sessions.add("Bearer T%d" % len(self.asked))
            return 200, {"auth_token": "T%d" % len(self.asked)}
        if path != "/_ping" and token not in self.sessions:
            return 401, {"message": "unauthorized"}
        if request == "POST /id/logout":
            self.sessions.remove(token)
            return 204, ""
        return self.answers.get(request, (404, {"message": "page not found"}))

    def handler(self):
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                path = self.path.partition("?")[0]
                outer.asked.append("%s %s" % (self.command, self.path))
                body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
                status, value = outer.answer(
                    "%s %s" % (self.command, path), path, body, self.headers.get("Authorization")
                )
                data = (value if isinstance(value, str) else json.dumps(value)).encode()
                self.send_response(status)
                self.send_header("Ucp-Version", "3.2.0 (abc)")
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            do_POST = do_DELETE = do_GET

            def log_message(self, format, *args):  # pylint: disable=redefined-builtin
                """Nothing is written."""

        return Handler
