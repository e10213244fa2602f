"""Who the caller is, what a read-only token may ask, and how `clusterctl ui` signs a browser in."""

import http.client
import os
import pathlib
import re

import pytest

from harness import BINARY, wait_for
from terminal import InTerminal
from test_tokens import bearer, create, world


def by(token):
    return {"headers": bearer(token), "via": "tcp"}


def new_code(daemon, **caller):
    return daemon.ask("POST", "/v1/sign-in-codes", **caller).ok(201)["code"]


def redeem(daemon, code):
    return daemon.send("POST", "/v1/sessions", {"code": code}, via="tcp")


def test_a_session_has_the_name_and_rights_of_its_token_and_ends_with_it(daemon):
    ann = create(daemon, name="ann", read_only=True, expires="1h")
    me = daemon.get("/v1/me", **by(ann["token"])).ok()
    assert (me["name"], me["read_only"], me["expires"]) == ("token:ann", True, ann["expires"])
    code, spare = (new_code(daemon, **by(ann["token"])) for _ in range(2))
    token = redeem(daemon, code).ok(201)["token"]
    redeem(daemon, code).problem(401, "bad_code")
    me["rights"].remove("sign-in")
    me["routes"].remove("POST /v1/sign-in-codes")
    assert daemon.get("/v1/me", **by(token)).ok() == me
    daemon.send("PATCH", "/v1/cluster", {}, **by(token)).problem(403, "read_only")
    daemon.ask("DELETE", "/v1/tokens/ann").ok(204)
    daemon.get("/v1/me", **by(token)).problem(401, "session_ended")
    redeem(daemon, spare).problem(401, "bad_code")
    assert code not in daemon.log() and token not in daemon.log()


def test_a_session_cannot_outlive_itself(daemon):
    first, second = (by(redeem(daemon, new_code(daemon)).ok(201)["token"]) for _ in range(2))
    assert daemon.get("/v1/me", **first).ok()["name"] == f"uid:{os.getuid()}"
    for path in ("/v1/sign-in-codes", "/v1/tokens", "/v1/join-tokens"):
        daemon.send("POST", path, {}, **first).problem(403, "not_by_session")
    connection = daemon.connection("tcp")
    connection.request("GET", "/v1/events?follow=true", headers=first["headers"])
    stream = connection.getresponse()
    for caller in (first, by(daemon.token())):
        daemon.ask("DELETE", "/v1/sessions/current", **caller).ok(204)
    daemon.send("PATCH", "/v1/cluster", {"name": "later"}, **second).ok()
    with pytest.raises(http.client.IncompleteRead) as cut:
        stream.read()
    assert b"later" not in cut.value.partial
    assert "clusterctl ui" in daemon.restart().get("/v1/me", **second).problem(401, "session_ended")["hint"]


def test_wrong_codes_are_rate_limited(daemon):
    assert {redeem(daemon, "wrong").status for _ in range(60)} == {401, 429}


def test_a_read_only_token_gets_dry_runs_that_change_and_reveal_nothing(fleet):
    fleet.send("PATCH", "/v1/globals", {"vars": {"some_password": "hunter22"}}).ok()
    fleet.double.orders(check="fail:2")
    fleet.commission("m1", state="failed")
    reader = by(create(fleet, name="reader", read_only=True)["token"])
    before = world(fleet), fleet.get("/v1/events").body, fleet.double.playbooks()
    job = {"kind": "commission", "nodes": ["m1"]}
    for path, body in (
        ("/v1/jobs", job),
        ("/v1/jobs/last/resume", {}),
        ("/v1/jobs/last/retry", {}),
        ("/v1/plans", {"job": {**job, "dry_run": True}}),
        ("/v1/plans", {"to_revision": 5, "work": False}),
    ):
        assert "hunter22" not in str(fleet.send("POST", path, {**body, "dry_run": True}, **reader).ok())
        for value in ("true", "Yes", 1):  # The check of rights and the handler must read these alike.
            fleet.send("POST", path, {**body, "dry_run": value}, **reader).ok()
        for value in (False, None, "no", "maybe"):
            fleet.send("POST", path + "?dry_run=true", {**body, "dry_run": value}, **reader).problem(403, "read_only")
    for method, path in (("PATCH", "/v1/cluster"), ("POST", "/v1/nodes/w1/rename")):
        assert fleet.send(method, path + "?dry_run=true", {"name": "other"}, **reader).ok()["name"] == "other"
        fleet.send(method, path + "?dry_run=false", {"dry_run": True}, **reader).problem(403, "read_only")
    fleet.send("POST", "/v1/jobs/last/cancel?dry_run=true", {"dry_run": True}, **reader).problem(403, "read_only")
    for source in ("changes", "document"):
        guess = {source: {"globals": {"some_password": "hunter22"}}, "dry_run": True}
        fleet.send("POST", "/v1/plans", guess, **reader).problem(403, "read_only")
    assert (world(fleet), fleet.get("/v1/events").body, fleet.double.playbooks()) == before


def test_ui_prints_a_link_or_says_what_is_missing(daemon):
    base, code = daemon.cli("ui", "--link").stdout.strip().split("#/?code=")
    assert base == f"http://127.0.0.1:{daemon.port}/"
    redeem(daemon, code).ok(201)
    server = f"http://localhost:{daemon.port}"
    assert (
        daemon.cli("ui", "--server", server, "--token-file", str(daemon.directory / "token")).stdout == server + "/\n"
    )
    daemon.config["listen"]["tcp"] = ""
    done = daemon.restart().cli("ui")
    assert done.returncode == 65 and "listen.tcp" in done.stderr and f"ssh -L 9007:{daemon.socket}" in done.stderr
    assert "every user of your machine gets your rights" in done.stderr


def test_ui_hands_the_browser_a_private_file(daemon):
    browser, given = daemon.directory / "browser", daemon.directory / "given"
    browser.write_text(f'#!/bin/sh\necho "$@" >{given}\n')
    browser.chmod(0o755)
    env = {**daemon.environment(), "BROWSER": f"no-such-browser:{browser} %s", "TMPDIR": str(daemon.directory)}
    for options, files in ((["--no-browser"], 0), ([], 1)):
        terminal = InTerminal([str(BINARY), "ui", "--server", f"unix:{daemon.socket}", *options], env)
        assert terminal.end() == 0 and "code=" not in terminal.said
        terminal.close()
        assert len(list(daemon.directory.glob("*.html"))) == files
    file = pathlib.Path(wait_for(lambda: given.exists() and given.read_text().strip(), "the browser"))
    assert file.stat().st_mode & 0o777 == 0o600
    redeem(daemon, re.search(r"/#/\?code=(\w+)", file.read_text())[1]).ok(201)
