"""The tests of the action clusterctl_bmc share these helpers.

Importing it puts the stand-ins and the action's package on the path.
"""

import json
import pathlib
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(TOP / "tests" / "doubles"), str(TOP / "playbooks" / "plugins" / "lib")]
from bmc import Imc, IpmiSim, Server, UcsManager, domain
from bmc.tls import Reply
from clusterctl_bmcs import https, identity, ipmi, ucsm, work

__all__ = [
    "TOP",
    "Imc",
    "IpmiSim",
    "Server",
    "UcsManager",
    "domain",
    "Reply",
    "https",
    "identity",
    "ipmi",
    "ucsm",
    "work",
]


def node_of(server, name="n1", **other):
    return dict({"node": name, "serial": server.serial, "uuid": server.uuid}, **other)


def act(stand_in, action, machines=None, wait=60, **settings):
    """Returns the result for these machines, or for the first server as n1. No result may hold the password."""
    bmc = dict(stand_in.settings(), **settings)
    result = work.perform(
        {"bmc": bmc, "action": action, "machines": machines or [node_of(stand_in.servers[0])], "wait": wait}
    )
    assert bmc["password"] not in json.dumps(result)
    return result


def message_of(outcome, code):
    """Returns the message of a problem, which must be one clean line that names the BMC."""
    problem = outcome["problem"]
    assert problem["code"] == code, problem
    assert problem["message"].isprintable() and len(problem["message"]) < 400 and "bmc1" in problem["message"]
    return problem["message"]


def refusal(stand_in, result, code):
    """Returns the message for n1, after it has made sure that no order was obeyed and no login stays open."""
    assert (stand_in.orders, stand_in.open_logins, result["nodes"]["n1"]["sent"], result["changed"]) == (
        [],
        0,
        False,
        False,
    )
    return message_of(result["nodes"]["n1"], code)
