"""Asks a group of controllers that run on the first three nodes of a lab."""

import json
import time

import product

NODES = ["node1", "node2", "node3"]
until = product.Product.until


def ask(lab, command):
    """Returns the JSON of the first machine that answers, or an empty record."""
    time.sleep(1)
    answers = (lab.sh(node, f"timeout 10 clusterctl {command} -o json", check=False) for node in NODES)
    return next((json.loads(answer) for answer in answers if answer.endswith("}")), {})


def roles(lab):
    return {one["name"]: one["role"] for one in ask(lab, "controller ls").get("controllers", [])}


def wait_for_the_group(lab):
    until(lambda: sorted(roles(lab).values()) == ["leader", "standby", "standby"], 180, "a leader and two standbys")
