---
# The controller asks for the verification to save the start of another run. It fails no host: whatever is not reported healthy is verified again.
- name: Sync
  ansible.builtin.import_tasks: sync.yml

- name: End unless this is asked for and all hosts have converged
  ansible.builtin.meta: end_play
  when: not clusterctl_verify | default(false) | bool or ansible_play_hosts | length < groups.clusterctl_targets | length

- name: Verify without failing
  block:
    - name: Gather the facts again if the node may have been renamed
      ansible.builtin.include_tasks: greet.yml
      when: clusterctl_hardware.host_name != inventory_hostname

    - name: Try the ports
      ansible.builtin.include_tasks: ports.yml
      when: clusterctl_verify_ports | default(false) | bool is true and hostvars[inventory_hostname] | clusterctl_ports | length > 0

    - name: Verify
      ansible.builtin.import_tasks: verify_services.yml
      vars:
        clusterctl_nothing_follows: true
  rescue:
    - name: Give up verifying
      ansible.builtin.debug:
        msg: This node has to be verified by a run of its own.
