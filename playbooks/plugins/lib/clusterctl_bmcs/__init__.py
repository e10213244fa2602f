"""The action clusterctl_bmc does its work with this package, which needs only Python's standard library, and ipmitool
for IPMI.

`work` holds the safety rules, which are the same for all protocols. `ucsm`, `redfish` and `ipmi` each translate one
protocol.
"""
