---
# The role base opens this door after it has installed the packages, if etcd_archive is set.
- name: Install etcd from its archive
  clusterctl_send:
    to: etcd_programs
    files: "{{ [etcd_release.path] if etcd_release.path is file else [] }}"
    options:
      release: "{{ etcd_release }}"

# The manager with the oldest release has to begin a new cluster, wherever its programs came from.
- name: Report the version in place of the package's
  ansible.builtin.set_fact:
    clusterctl_installed: "{{ clusterctl_installed | default({}) | combine({'versions': {etcd_package: etcd_release.version}}, recursive=true) }}"
  vars:
    etcd_package: "{{ clusterctl_node.family | clusterctl_version_package('etcd') }}"
