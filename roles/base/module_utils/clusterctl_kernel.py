"""Names the package that gives the running kernel of a RHEL system the modules that it lacks."""

import os

from typing import List

from ansible.module_utils.clusterctl_machine import read_text

MODULES = "/lib/modules"


def packages_with_modules(modules: List[str]) -> List[str]:
    """RHEL 10 keeps the modules of iptables in a package that nothing requires.

    A container has no index of modules, and needs no package.
    """
    release = os.uname().release
    index = (
        "".join(read_text(os.path.join(MODULES, release, name)) for name in ("modules.dep", "modules.builtin"))
        if modules
        else ""
    )
    if not index or all("/%s.ko" % name in index for name in modules):
        return []
    version, _plus, variant = release.partition("+")  # An example is 6.12.0-55.el10.aarch64+64k.
    return ["kernel%s-modules-extra-%s" % ("-" + variant if variant else "", version)]
