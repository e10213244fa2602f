---
# A controller puts the hosts of its jobs into this group, and gives each the variable clusterctl_gate.
ansible_shell_type: clusterctl_gate
