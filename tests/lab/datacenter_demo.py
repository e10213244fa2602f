"""Prepares the site of `scripts/demo datacenter`, in the lab that the environment names.

usage: datacenter_demo.py build|up FOLDER
  build  builds the stand-ins
  up     starts three bare nodes, and writes the cluster's variables to FOLDER/globals.json
"""

import json
import os
import sys

import datacenter
import product

IMAGES = ("mirantis/ucp 3.8.11", "mirantis/dtr 2.9.27", "mirantis/dtr 2.9.28")


def start(site):
    site.carriers = ["node2", "node3"]
    site.lab = product.Lab(os.environ["CLUSTERCTL_LAB_NAME"], os.environ.get("CLUSTERCTL_LAB_DIR", ""))
    site.lab.up(site.count)
    for node in site.nodes:
        site.prepare(node)
        site.hurry(node)
    variables = dict(site.variables(), ucp_force_minimums=True)
    (site.directory / "globals.json").write_text(json.dumps({"vars": variables}, indent=2))


def main(step, folder):
    site = datacenter.Site(folder, nodes=3, images=IMAGES)
    site.supply()
    if step == "up":
        start(site)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2])
