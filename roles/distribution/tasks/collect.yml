---
# The registry would delete the blobs of an upload that is under way, so no replica may take one meanwhile.
- name: Collect the garbage while no replica takes uploads
  block:
    - name: Stop the uploads and delete the garbage
      ansible.builtin.include_tasks: delete.yml
      vars:
        distribution_seconds: "{{ hostvars[distribution_collector].distribution_found.seconds | default(0) }}"
      when: distribution_seconds | int > 0

  # A collector that has lost its connection or its module may still be deleting. The timers then end the read-only mode after its time limit.
  always:
    - name: Resume the uploads, one replica at a time
      ansible.builtin.include_tasks: uploads.yml
      loop: "{{ distribution_replicas | product(['resume_uploads']) | map('list') | list }}"
      loop_control: {loop_var: distribution_turn}
      vars:
        distribution_end: "{{ hostvars[distribution_collector].distribution_deleted | default({}) }}"
      when: distribution_end.unreachable is not defined and distribution_end.module_stderr is not defined
