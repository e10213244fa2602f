---
- name: Confirm that no member needs the old authority
  ansible.builtin.import_tasks: authority_confirm.yml

- name: Trust only the new authority
  ansible.builtin.import_tasks: authority_trust.yml
