"""The daemon serves the files of web/ to anybody who names it correctly."""

import email.utils
import gzip

from harness import TOP

WEB = TOP / "web"
POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
)


def page_files():
    yield "/", "text/html", (WEB / "index.html").read_text()
    yield "/style.css", "text/css", "".join(path.read_text() for path in sorted(WEB.glob("css/**/*.css"), key=str))
    for pattern, kind in (("icon.svg", "image/svg+xml"), ("js/**/*.js", "text/javascript")):
        for path in WEB.glob(pattern):
            yield f"/{path.relative_to(WEB)}", kind, path.read_text()


def test_every_file_is_served_without_a_token(daemon):
    wanted = {
        "Cache-Control": "no-cache",
        "Vary": "Accept-Encoding",
        "Content-Security-Policy": POLICY,
        "Referrer-Policy": "no-referrer",
        "X-Content-Type-Options": "nosniff",
    }
    for path, kind, text in page_files():
        answer = daemon.get(path, via="tcp")
        assert (answer.status, answer.headers.get_content_type(), answer.body) == (200, kind, text), path
        assert {name: ", ".join(answer.headers.get_all(name)) for name in wanted} == wanted
        assert daemon.get(path, headers={"If-None-Match": answer.headers["ETag"]}, via="tcp").status == 304
        assert daemon.ask("HEAD", path + "?from=ticket", headers={"If-None-Match": '"old"'}, via="tcp").status == 200
    for method, path in (("POST", "/"), ("GET", "/js/../v1/nodes"), ("GET", "/tsconfig.json")):
        daemon.ask(method, path, via="tcp").problem(401)


def test_what_is_compressed_once_stays_current(daemon):
    connection = daemon.connection()
    for name in ("n1", "n2"):
        daemon.add(name)
        for path in ("/", "/v1/nodes", "/v1/nodes?fields=name"):
            connection.request("GET", path, headers={"Accept-Encoding": "gzip"})
            assert gzip.decompress(connection.getresponse().read()).decode() == daemon.get(path).body
    connection.close()


def test_other_sites_may_only_link_to_the_page(daemon):
    link = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"}
    for via in ("tcp", "unix"):
        assert daemon.get("/", headers=link, via=via).status == 200
        daemon.get("/v1/nodes", headers=link, via=via).problem(403, "cross_site")
        daemon.get("/", headers={**link, "Sec-Fetch-Mode": "no-cors"}, via=via).problem(403, "cross_site")
    daemon.get("/", headers={**link, "Host": "other.example"}, via="tcp").problem(403, "unknown_host")


def test_a_forwarded_port_works_under_the_daemons_names_only(daemon):
    tunnel = {"Host": "localhost:1234", "Origin": "http://localhost:1234", "Sec-Fetch-Site": "same-origin"}
    daemon.send("PATCH", "/v1/cluster", {}, tunnel).ok()
    daemon.send("PATCH", "/v1/cluster", {}, {**tunnel, "Authorization": "Bearer " + daemon.token()}, via="tcp").ok()
    daemon.get("/v1/nodes", headers={"Host": "localhost:1234", "Accept-Language": "en"}).ok()
    for path in ("/", "/v1/nodes"):
        for language in ("en", "*", ""):  # a page can change the value, but cannot remove the header
            daemon.get(path, headers={"Host": "other.example:1234", "Accept-Language": language}).problem(
                403, "unknown_host"
            )
    daemon.send("PATCH", "/v1/cluster", {}, {"Host": "other.example", "Origin": "http://other.example"}).problem(
        403, "cross_site"
    )


def test_scripts_may_send_any_host_to_the_socket(daemon):
    curl = {"User-Agent": "curl/8"}
    node = {"User-Agent": "node", "Accept-Language": "*", "Sec-Fetch-Mode": "cors"}
    powershell = {"User-Agent": "Mozilla/5.0 (Linux; Debian GNU/Linux 12; en-US) PowerShell/7.4.6"}
    for headers in (curl, node, powershell, {"Referer": "http://other.example/"}):
        for host in ("clusterctl", "clusterctl:9007"):
            daemon.get("/v1/nodes", headers={**headers, "Host": host}).ok()
    for host in ("clusterctl", "[fd00::1]", ""):
        daemon.get("/v1/nodes", headers={"Accept-Language": "en", "Host": host}).ok()


def test_responses_have_a_date(daemon):
    for answer in (daemon.get("/"), daemon.get("/v1/me", via="tcp"), daemon.get("/", headers={"Content-Length": "x"})):
        assert email.utils.parsedate_to_datetime(answer.headers["Date"]).tzname() == "UTC"
