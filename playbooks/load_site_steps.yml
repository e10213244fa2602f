---
# For --syntax-check, which loads one of the site's files of tasks (docs/site-steps.md) and runs nothing.
- name: Load the site's steps
  hosts: "!all"
  gather_facts: false
  tasks:
    - name: Load the file
      ansible.builtin.import_tasks: "{{ clusterctl_site_dir ~ '/' ~ clusterctl_site_step ~ '.yml' if clusterctl_site_step is defined else '/dev/null' }}"
