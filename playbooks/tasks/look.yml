---
# Verify doors without a verdict.
- name: Gather facts
  ansible.builtin.import_tasks: greet.yml

- name: Verify
  ansible.builtin.import_tasks: verify_doors.yml
