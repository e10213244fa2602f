"""Runs the module of the same name."""

import os
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../playbooks/plugins/lib"))
from clusterctl_bundle.direct import DirectAction


class ActionModule(DirectAction):
    """Services wait for this module after a reboot, and Ansible's packing would cost more than its work."""
