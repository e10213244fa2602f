---
# One manager gives the vendor's command, and UCP takes all managers one after another. Workers are held until their turn comes here.
- name: Choose the manager that gives the command
  ansible.builtin.set_fact:
    ucp_leader: "{{ ansible_play_hosts | select('in', clusterctl_managers) | first | default('') }}"

- name: Load images from archives
  clusterctl_send:
    to: clusterctl_images
    files: "{{ ucp_archives }}"
  loop: "{{ hostvars | ucp_carriers(inventory_hostname, ucp_leader) }}"
  loop_control: {loop_var: ucp_carrier}
  delegate_to: "{{ ucp_carrier }}"
  when: ucp_archives | length > 0

- name: Pull images from the mirror
  ucp_node:
    operation: images
    settings: "{{ ucp_settings }}"
    run_id: "{{ clusterctl_run_id | default('') }}"
  loop: "{{ hostvars | ucp_carriers(inventory_hostname, ucp_leader) }}"
  loop_control: {loop_var: ucp_carrier}
  delegate_to: "{{ ucp_carrier }}"
  when: ucp_image | length > 0

- name: Back UCP up and upgrade the managers
  ucp_node:
    operation: upgrade
    settings: "{{ ucp_settings }}"
    run_id: "{{ clusterctl_run_id | default('') }}"
    leads: true
    backups: "{{ clusterctl_reports | default({}, true) | ucp_backups }}"
  when: ucp_leader == inventory_hostname

- name: Go no further without the managers
  ansible.builtin.fail:
    msg: "not attempted: first manager {{ ucp_leader }} could not upgrade UCP"
  vars:
    clusterctl_code: not_attempted
  when: ucp_leader != '' and ucp_leader not in ansible_play_hosts

- name: Let UCP upgrade this worker
  ucp_node:
    operation: release
    settings: "{{ ucp_settings | combine({'role': 'manager'}) }}"
    members: "{{ hostvars | swarm_entry(inventory_hostname) }}"
  delegate_to: "{{ ucp_manager or inventory_hostname }}"
  when: clusterctl_role == 'worker' and ucp_manager != ''

- name: Wait until this node has the version
  ucp_node:
    operation: upgrade
    settings: "{{ ucp_settings }}"
  when: ucp_leader != inventory_hostname
