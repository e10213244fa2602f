"""A small S3 server on loopback, for the copies of backups and for restic.

It checks signatures and digests, and demands Content-MD5 as a bucket with Object Lock does.
It has one bucket in memory, and knows no policies, versions, multipart uploads or limits of time.
"""

import base64
import hashlib
import hmac
import http.server
import pathlib
import re
import ssl
import subprocess
import threading
import urllib.parse
from xml.sax.saxutils import escape

ACCESS_KEY, SECRET_KEY, BUCKET = "test-key", "only/for+the-test", "backups"
PAGE = 2  # A listing of any size thus needs its continuation token.
AUTHORIZATION = re.compile(r"AWS4-HMAC-SHA256 Credential=([^/]+)/([^,]+), ?SignedHeaders=([^,]+), ?Signature=(\w+)")


def quoted(text):
    return urllib.parse.quote(text, safe="")


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    close_connection = True

    def log_message(self, *_):
        pass

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Last-Modified", self.date_time_string(0))
        self.send_header("ETag", '"0"')
        self.end_headers()
        self.wfile.write(body * (self.command != "HEAD"))

    def refuse(self, status, code, text="the reason"):
        self.answer(
            status,
            f"<Error><Code>{code}</Code><Message>{text}</Message><Endpoint>other.example.com</Endpoint></Error>".encode(),
        )

    def fault_of_signature(self, path, query, body):
        """Builds the canonical request from the parsed one, as Amazon's specification does."""
        key, scope, names, signature = AUTHORIZATION.fullmatch(self.headers["Authorization"]).groups()
        digest = self.headers["x-amz-content-sha256"]
        canonical = "\n".join(
            [
                self.command,
                urllib.parse.quote(path),
                "&".join(f"{quoted(k)}={quoted(v)}" for k, v in sorted(query.items())),
                "".join(f"{name}:{self.headers[name]}\n" for name in names.split(";")),
                names,
                str(digest),
            ]
        )
        signing = ("AWS4" + self.server.secret_key).encode()
        for part in scope.split("/"):
            signing = hmac.digest(signing, part.encode(), "sha256")
        text = "\n".join(
            ["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope, hashlib.sha256(canonical.encode()).hexdigest()]
        )
        faults = {
            "InvalidAccessKeyId": key != ACCESS_KEY,
            "AuthorizationHeaderMalformed": scope.split("/")[1] != self.server.region,
            "SignatureDoesNotMatch": hmac.new(signing, text.encode(), "sha256").hexdigest() != signature,
            "XAmzContentSHA256Mismatch": digest not in (hashlib.sha256(body).hexdigest(), "UNSIGNED-PAYLOAD"),
        }
        return next((code for code, found in faults.items() if found), "")

    def listing(self, query):
        prefix = query.get("prefix", "")
        names = {
            prefix + "".join(key[len(prefix) :].partition("/")[:2]) if query.get("delimiter") else key
            for key in list(self.server.objects)
            if key.startswith(prefix)
        }
        rest = sorted(name for name in names if name + " +=" > query.get("continuation-token", ""))
        entries = [
            (
                f"<CommonPrefixes><Prefix>{escape(name)}</Prefix></CommonPrefixes>"
                if name.endswith("/")
                else f"<Contents><Key>{escape(name)}</Key><Size>{len(self.server.objects[name])}</Size></Contents>"
            )
            for name in rest[:PAGE]
        ]
        if len(rest) > PAGE:
            entries.append(
                f"<IsTruncated>true</IsTruncated><NextContinuationToken>{rest[PAGE - 1]} +=</NextContinuationToken>"
            )
        return f"<ListBucketResult>{''.join(entries)}</ListBucketResult>".encode()

    def serve(self):
        url = urllib.parse.urlsplit(self.path)
        path, query = urllib.parse.unquote(url.path), dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        bucket, _, key = path[1:].partition("/")
        objects = self.server.objects
        if self.server.hangs_on and re.search(self.server.hangs_on, f"{self.command} {key}"):
            self.server.hanging.set()
            self.close_connection = True
            self.rfile.read()  # It ends when the client gives up.
        elif fault := self.fault_of_signature(path, query, body) or (key and self.server.refuses.get(self.command)):
            self.refuse(403, fault)
        elif bucket != BUCKET:
            self.refuse(404, "NoSuchBucket")
        elif self.server.next_answers.get(self.command):
            self.refuse(*self.server.next_answers[self.command].pop())
        elif (
            self.command == "PUT"
            and self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode()
        ):
            self.refuse(400, "InvalidRequest")
        elif self.command == "PUT" and self.server.used() + len(body) > self.server.quota:
            self.refuse(400, "XMinioAdminBucketQuotaExceeded", "Bucket quota exceeded")
        elif self.command == "PUT":
            objects[key] = body[::-1] if self.server.garbles else body
            self.answer(200)
        elif self.command == "DELETE":
            objects.pop(key, None)
            self.answer(204)
        elif key and key not in objects:
            self.refuse(404, "NoSuchKey")
        elif wanted := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            self.answer(206, objects[key][int(wanted[1]) : int(wanted[2]) + 1 if wanted[2] else None])
        else:
            self.answer(200, objects[key] if key else self.listing(query))

    do_GET = do_HEAD = do_PUT = do_DELETE = serve


class Server(http.server.ThreadingHTTPServer):
    """Serves HTTPS with a certificate of its own, `ca_file`. A test changes the attributes to cause faults."""

    def __init__(self, directory: pathlib.Path):
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects: dict[str, bytes] = {}
        self.refuses: dict[str, str] = {}  # the code of the error for objects, by method
        self.next_answers: dict[str, list[tuple[int, str]]] = {}  # status and code, by method; each is given once
        self.garbles, self.quota = False, float("inf")
        self.secret_key, self.region = SECRET_KEY, "us-east-1"
        self.hangs_on, self.hanging = "", threading.Event()  # a pattern for "METHOD KEY"
        self.ca_file, key = directory / "s3.crt", directory / "s3.key"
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
                "-subj",
                "/CN=s3",
                "-addext",
                "subjectAltName=IP:127.0.0.1",
                "-keyout",
                key,
                "-out",
                self.ca_file,
            ],
            check=True,
            capture_output=True,
        )
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.ca_file, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"https://127.0.0.1:{self.server_address[1]}/{BUCKET}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def used(self) -> int:
        return sum(map(len, list(self.objects.values())))
