"""The authority on the control host, and the certificates that it signs."""

import base64
import concurrent.futures
import hashlib
import os
import re
import stat
import subprocess

import pytest
import yaml

from module_run import run_module


def new_request(name, key):
    if not key.exists():
        subprocess.run(
            ["openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", key],
            check=True,
            stderr=subprocess.DEVNULL,
        )
    return subprocess.run(
        ["openssl", "req", "-new", "-key", key, "-subj", "/CN=" + name], check=True, stdout=subprocess.PIPE, text=True
    ).stdout


@pytest.fixture(name="sign")
def sign_with_authority(top, tmp_path):
    def call(name="n1", **more):
        arguments = {
            "directory": str(tmp_path / "pki"),
            "common_name": "test",
            "name": name,
            "alternatives": [name, "10.0.0.1", "::1"],
        }
        if name:
            arguments["csr"] = new_request(name, tmp_path / (name + ".key"))
        arguments.update(more)
        return run_module(top / "playbooks" / "plugins" / "modules" / "clusterctl_ca.py", **arguments)

    call.pki = tmp_path / "pki"
    return call


def test_authority_is_made_once_and_signs(sign, tmp_path):
    first = sign()
    assert (
        first["changed"]
        and stat.S_IMODE((sign.pki / "ca.key").stat().st_mode) == 0o600
        and stat.S_IMODE(sign.pki.stat().st_mode) == 0o700
    )
    for name in ("certificate", "authority"):
        (tmp_path / name).write_text(first[name])
    subprocess.run(
        ["openssl", "verify", "-x509_strict", "-CAfile", tmp_path / "authority", tmp_path / "certificate"],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    again = sign(certificate=first["certificate"], authority=first["authority"])
    assert not again["changed"] and again["certificate"] == first["certificate"]
    assert sorted(os.listdir(sign.pki)) == [".lock", "ca.crt", "ca.key"]


@pytest.mark.parametrize(
    "more",
    [
        {"alternatives": ["n1", "10.0.0.2"]},
        {"renew_days": 5000},
        {"name": "n2"},
        {"certificate": "damaged"},
        {"certificate": ""},
    ],
)
def test_a_certificate_that_does_not_fit_is_signed_anew(sign, more):
    first = sign()
    again = sign(**{"certificate": first["certificate"], **more})
    assert again["changed"] and again["certificate"] != first["certificate"]


@pytest.mark.parametrize(
    "more,text",
    [
        ({"alternatives": ["n1\nbasicConstraints=CA:true"]}, "neither an address nor a host name"),
        ({"alternatives": ["$(id)"]}, "neither an address"),
        ({"alternatives": ["::1%\nsubjectAltName=DNS:n9"]}, "neither an address"),
        ({"alternatives": ["n1\n"]}, "neither an address"),
        ({"name": "n1", "csr": ""}, "empty or damaged"),
        ({"has_data": True, "authority": "another"}, "another certificate authority"),
    ],
)
def test_refusals(sign, more, text):
    sign()
    answer = sign(**more)
    assert answer.get("failed") and text in answer["msg"]


def test_data_of_another_cluster_has_a_hint(sign, top):
    causes = yaml.safe_load((top / "playbooks" / "hints.yml").read_text())["causes"]
    texts = next(row["text"] for row in causes if row["code"] == "etcd_cluster_id")
    told = sign(has_data=True, authority="another")["msg"]
    assert any(text in told for text in texts)


def test_in_a_group_nothing_is_signed_before_the_authority_is_stored(sign, tmp_path):
    (tmp_path / ".stored").touch()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        signing = pool.submit(sign)
        while not (sign.pki / "ca.crt").exists():
            assert concurrent.futures.wait([signing], timeout=0.05).not_done
        assert concurrent.futures.wait([signing], timeout=0.7).not_done
        (tmp_path / ".stored").write_text(
            "".join(hashlib.sha256((sign.pki / name).read_bytes()).hexdigest() + "\n" for name in ("ca.key", "ca.crt"))
        )
        assert "BEGIN CERTIFICATE" in signing.result()["certificate"]


def test_the_authority_alone(sign):
    made = sign(name="", alternatives=[])
    assert made["changed"] and not made["certificate"]
    assert sign()["authority"] == made["authority"]


def serials(answer, tmp_path):
    """Serial numbers in the list of revoked certificates."""
    (tmp_path / "list").write_bytes(base64.b64decode(answer["revoked"]))
    text = subprocess.run(
        ["openssl", "crl", "-inform", "DER", "-in", tmp_path / "list", "-noout", "-text"],
        check=True,
        capture_output=True,
        text=True,
    ).stdout
    assert "Version 2" in text, "etcd reads no other"
    return re.findall(r"Serial Number: (\w+)", text)


def test_certificates_of_a_lost_machine_end(sign, tmp_path):
    first, other = sign(revocable=True), sign(name="n2", revocable=True)
    assert serials(first, tmp_path) == [] and other["revoked"] == first["revoked"], "nothing to tell the members"
    renewed = sign(revocable=True, certificate=first["certificate"], renew_days=5000)
    ended = sign(name="", alternatives=[], revocable=True, revoke=["n1", "n7"])
    assert ended["changed"] and len(serials(ended, tmp_path)) == 2, "the renewed one and the one before"
    again = sign(name="", alternatives=[], revocable=True, revoke=["n1", "n7"])
    assert not again["changed"] and again["revoked"] == ended["revoked"]
    # The machine comes back under its name.
    back = sign(revocable=True, certificate=renewed["certificate"])
    assert back["changed"] and back["certificate"] != renewed["certificate"] and back["revoked"] == ended["revoked"]
    assert not sign(revocable=True, certificate=back["certificate"])["changed"]


def test_a_certificate_of_an_earlier_release_can_end(sign, tmp_path):
    old = sign()
    assert sign(revocable=True, certificate=old["certificate"])["certificate"] == old["certificate"]
    assert len(serials(sign(name="", alternatives=[], revocable=True, revoke=["n1"]), tmp_path)) == 1


@pytest.mark.parametrize("damage", [lambda path: path.write_text(""), lambda path: path.unlink()])
def test_a_lost_note_makes_no_certificate_valid_again(sign, damage):
    sign(revocable=True)
    sign(name="", alternatives=[], revocable=True, revoke=["n1"])
    damage(sign.pki / "certificates.json")
    assert "certificates.json is missing or damaged" in sign(revocable=True)["msg"]


def test_revoking_makes_no_authority(sign):
    assert not sign(name="", alternatives=[], revocable=True, revoke=["n1"])["changed"] and not list(
        sign.pki.glob("ca.*")
    )


def test_a_request_for_another_name_is_refused(sign, tmp_path):
    assert "is for" in sign(csr=new_request("n9", tmp_path / "n9.key"))["msg"]


def test_half_made_authorities(sign):
    sign()
    (sign.pki / "ca.crt").write_text("")
    assert sign()["changed"], "a key alone has signed nothing"
    (sign.pki / "ca.key").write_text("")
    assert "restore it" in sign()["msg"]


def test_many_at_once_make_one_authority(sign):
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        answers = list(pool.map(sign, ["n%d" % n for n in range(6)]))
    assert len({a["authority"] for a in answers}) == 1 and len({a["certificate"] for a in answers}) == 6


def test_check_mode_tells_what_is_due_and_writes_nothing(sign):
    assert sign(_ansible_check_mode=True)["changed"] and not sign.pki.exists()
    first = sign(revocable=True)
    before = {path: path.read_bytes() for path in sign.pki.iterdir()}
    same = sign(_ansible_check_mode=True, revocable=True, certificate=first["certificate"])
    assert not same["changed"] and all(same[name] == first[name] for name in ("certificate", "authority", "revoked"))
    assert sign(_ansible_check_mode=True, revocable=True, certificate=first["certificate"], renew_days=5000)["changed"]
    assert {path: path.read_bytes() for path in sign.pki.iterdir()} == before
