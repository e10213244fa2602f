---
- name: Step aside, or take part again
  ansible.builtin.copy:
    dest: "{{ registry_vip_aside }}"
    content: "{{ 0 if clusterctl_in_service | default(true) else 1 }}\n"
    mode: "0644"

# The work goes on if no other replica is healthy, because it may be the repair.
- name: Wait until another replica holds the address
  ansible.builtin.command:
    argv: "{{ registry_vip_here }}"
  register: registry_vip_held
  until: registry_vip_held.stdout == ''
  retries: "{{ registry_vip_wait }}"
  delay: 1
  changed_when: false
  ignore_errors: true
  when: not clusterctl_in_service | default(true) and clusterctl_carriers.registry_vip | length > 1
