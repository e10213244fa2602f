---
- name: Find out what was there before the commission
  clusterctl_ownership:
    op: begin_cleanup
    existing: "{{ clusterctl_existing | default('') }}"
    returning: "{{ clusterctl_returning | default(false) }}"
    adopted: "{{ clusterctl_adopted | default(false) | bool }}"
    controller: "{{ clusterctl_controller_id | default('') }}"
    order: "{{ clusterctl_order | default('') }}"
    undo: "{{ clusterctl_undo | default(false) }}"
    level: "{{ clusterctl_cleanup_level }}"
    services: "{{ clusterctl_services }}"
    recorded: "{{ clusterctl_recorded.swarm | default('') }}"
    docker_data_root: "{{ base_docker_data_root }}"
    etcd_data_dir: "{{ base_etcd_data_dir }}"
  register: clusterctl_cleanup

- name: Limit the undo of a second commission to its memberships
  ansible.builtin.set_fact:
    clusterctl_cleanup_level: "{{ clusterctl_cleanup.level }}"
  when: clusterctl_cleanup.level != clusterctl_cleanup_level

- name: Close the ports that the failed commission has opened on a node whose services all stay
  base_firewall:
    state: absent
    order: "{{ clusterctl_order | default('') }}"
    only_of_order: true
  when: clusterctl_node.firewall.managed and clusterctl_undo | default(false) and 'base' in clusterctl_cleanup.spared
