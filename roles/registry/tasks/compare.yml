---
# The door verify already reports everything that main would write on the node.
- name: Report the changes
  ansible.builtin.set_fact:
    clusterctl_changes_registry: "{{ ['made ' ~ registry_authority_file] if registry_authority_file and registry_authority_file is not file else [] }}"
