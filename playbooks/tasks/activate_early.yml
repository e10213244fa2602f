---
# Services are down until the hosts in `clusterctl_awaited` are active. So what their tasks need is verified first, and the rest afterwards.
- name: Wait for the engine
  clusterctl_reboot:
    booting: true
    goal: tasks
  register: clusterctl_booted
  when: clusterctl_has_restarted | default(false)

- name: Verify what tasks need
  ansible.builtin.import_tasks: verify_doors.yml
  vars:
    clusterctl_nothing_follows: false
    clusterctl_looked_at: "{{ clusterctl_verified_first }}"

- name: Activate the node
  ansible.builtin.include_role:
    name: "{{ clusterctl_service }}"
    tasks_from: activate
  loop: "{{ clusterctl_services | clusterctl_schedulers | clusterctl_with_door('activate') }}"
  loop_control: {loop_var: clusterctl_service}
  when: inventory_hostname in clusterctl_awaited and hostvars[inventory_hostname] | clusterctl_is_sound(clusterctl_verified_first) is true

- name: Wait for the rest of the system
  clusterctl_reboot:
    booting: true
  when: clusterctl_booted.state | default('') == 'starting'

# A late unit may have changed the firewall.
- name: Try the ports again
  when: ansible_play_hosts | map('extract', hostvars, 'clusterctl_booted') | selectattr('state', 'defined') | selectattr('state', 'eq', 'starting') | list | length > 0
  block:
    - name: Forget the ports that were closed during the boot
      ansible.builtin.set_fact:
        clusterctl_warnings: "{{ clusterctl_warnings | rejectattr('code', 'eq', 'port_closed') | list }}"
      when: clusterctl_warnings is defined

    - name: Try the ports
      ansible.builtin.include_tasks: ports.yml
