---
- name: Step aside, or take part again
  clusterctl_unit:
    files:
      - {path: "{{ registry_vip_aside }}", content: "{{ '0\n' if clusterctl_in_service | default(true) else '1\n' }}"}

# The work goes on if no other replica is healthy, because it may be the repair.
- name: Wait until another replica holds the address
  registry_vip_node:
    address: "{{ registry_vip }}"
    leaves: true
    wait: "{{ registry_vip_wait }}"
  failed_when: false
  when: not clusterctl_in_service | default(true) and clusterctl_carriers.registry_vip | length > 1
