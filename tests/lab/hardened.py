"""What the tests of hardened machines share. They use one node."""

INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends "
SPEAK_GERMAN = "printf 'LANG=C.UTF-8\\nLANGUAGE=de_DE:de\\n' >/etc/default/locale\n"


def log_in_as(c, user):
    c.rest("PATCH", "/v1/nodes/node1", {"spec": {"ssh": {"user": user}}}, status=200)


def failure(c, kind="check", **fields):
    (row,) = c.do(kind, ["node1"], state="failed", **fields)["nodes"]
    print(row["code"], "|", row["message"], "|", row["hint"])
    return row


def warnings(c):
    return {
        warning["code"]: warning["message"] + " | " + warning["hint"]
        for warning in c.do("check", ["node1"])["warnings"]
    }
