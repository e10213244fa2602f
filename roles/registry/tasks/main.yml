---
# Made before the registry is: nodes that are there already need not change when it comes.
- name: Make the authority of the cluster's own registry
  clusterctl_ca:
    directory: "{{ registry_own_authority | dirname }}"
    common_name: clusterctl registry
  delegate_to: localhost
  become: false
  when: registry_own and registry_ca_file | length == 0

- name: Lay down authority and credentials
  registry_node:
    operation: converge
    settings: "{{ registry_settings }}"
    password: "{{ registry_login_password }}"
