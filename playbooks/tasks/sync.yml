---
# The kernel keeps new files in memory for half a minute, and neither Ansible's modules nor the scripts of packages sync theirs.
# A power cut after a finished job would leave them empty. A plain `sync` would hang on a share whose server is down.
- name: Write the changes to the disk
  clusterctl_sync:
    folders: [/etc, /usr/local, /var/lib, /boot]
  failed_when: false
