---
# Runs one of the site's own files of tasks (docs/site-steps.md). It has no Begin, so that delegated tasks also work for a dead node.
- name: Site steps
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  tasks:
    # A file that Ansible cannot load must show while the node is still in service.
    # Each path is the item of a loop, because an import_tasks in the file sees no variable of the inventory.
    - name: Load the steps of the return without running them
      ansible.builtin.include_tasks:
        file: "{{ clusterctl_site_file }}"
        apply: {when: false}
      loop: ["{{ clusterctl_site_dir }}/after-return.yml"]
      loop_control: {loop_var: clusterctl_site_file}
      when: clusterctl_site_step == 'before-leave' and not clusterctl_broken | default(false) and (clusterctl_site_dir ~ '/after-return.yml') is file

    - name: Run the site's steps
      ansible.builtin.include_tasks:
        file: "{{ clusterctl_site_file }}"
        apply:
          timeout: 900  # A cancel does not stop a return, so no task may hang for ever.
          ignore_unreachable: "{{ clusterctl_broken | default(false) }}"
      loop: ["{{ clusterctl_site_dir }}/{{ clusterctl_site_step }}.yml"]
      loop_control: {loop_var: clusterctl_site_file}
