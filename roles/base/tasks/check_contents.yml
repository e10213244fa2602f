---
- name: Look at what the machine holds
  clusterctl_ownership:
    op: check
    existing: "{{ clusterctl_existing | default('') }}"
    returning: "{{ clusterctl_returning | default(false) }}"
    controller: "{{ clusterctl_controller_id | default('') }}"
    order: "{{ clusterctl_order | default('') }}"
    services: "{{ clusterctl_services }}"
    managers: "{{ clusterctl_managers | map('base_addresses', hostvars) | flatten }}"
    joins_through: "{{ base_founder | base_addresses(hostvars) }}"
    availability: "{{ clusterctl_availability | default('active') }}"
    # An update ends after its comparison if the node has nothing to do, so the note is renewed here.
    note: "{{ clusterctl_note | default({}) if clusterctl_compare | default(false) | bool else {} }}"
    docker_data_root: "{{ base_docker_data_root }}"
    etcd_data_dir: "{{ base_etcd_data_dir }}"
    etcd_authority: "{{ (clusterctl_pki_dir | default('') ~ '/etcd/ca.crt') | base_certificate }}"
  register: base_held
  vars:
    base_founder: "{{ clusterctl_peer | default('') or clusterctl_initiator | default('') }}"

- name: Add the findings about its contents
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + base_held.problems }}"
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + base_held.notes }}"
  when:
    - (base_held.problems + base_held.notes) | length > 0
    # The controller knows a recorded member of its swarm. If this is a copy of one, the role swarm reports that.
    - clusterctl_existing | default('') == 'wipe' or ('swarm ' ~ base_held.swarm ~ ' ') not in clusterctl_members | default('')
