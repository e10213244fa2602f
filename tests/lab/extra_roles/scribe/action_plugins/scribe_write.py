"""Runs the module of the same name in the session that a run keeps on the node."""

from clusterctl_bundle.direct import DirectAction


class ActionModule(DirectAction):
    """`Begin` has put the package on the search path."""
