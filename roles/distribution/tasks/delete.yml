---
- name: Let the node resume its uploads by itself if this run breaks off
  distribution_prune:
    op: set_timer
    seconds: "{{ distribution_seconds | int + 30 * distribution_replicas | length }}"
  register: distribution_timer

- name: Stop the uploads, one replica at a time
  ansible.builtin.include_tasks: uploads.yml
  loop: "{{ distribution_replicas | product(['stop_uploads']) | map('list') | list }}"
  loop_control: {loop_var: distribution_turn}

- name: Require that all replicas are read-only
  ansible.builtin.fail:
    msg: the registry keeps its garbage, because a replica could not be made read-only
  when: distribution_replicas | map('extract', hostvars) | rejectattr('distribution_read_only', 'defined') | list | length > 0

# Since the first answer, a deploy may have used an image and a push may have taken its tag.
- name: Ask the scheduler again which images its services need
  ansible.builtin.include_role:
    name: "{{ distribution_scheduler }}"
    tasks_from: needed_images
  vars:
    clusterctl_asker: "{{ distribution_collector }}"
  loop: "{{ clusterctl_services | clusterctl_schedulers }}"
  loop_control: {loop_var: distribution_scheduler}

- name: Require that answer
  ansible.builtin.fail:
    msg: the registry keeps its garbage, because no manager tells which images the services need
  when: not clusterctl_scheduler_answered

- name: Delete the garbage
  distribution_prune:
    op: delete
    needed: "{{ clusterctl_needed_images }}"
    ends: "{{ distribution_timer.ends }}"
  register: distribution_deleted
  ignore_unreachable: true
  when: inventory_hostname == distribution_collector

- name: Report what was deleted
  ansible.builtin.set_fact:
    clusterctl_warnings: "{{ clusterctl_warnings | default([]) + distribution_deleted.notices | default([distribution_broke_off]) }}"
  vars:
    distribution_broke_off: {service: distribution, code: not_pruned, once: true, message: the connection broke while the garbage was deleted, hint: prune again}
  when: inventory_hostname == distribution_collector
