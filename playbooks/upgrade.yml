---
# Door `upgrade` of the services in `clusterctl_only_services`, usually one: the wanted version stands in the service's version variable.
# The other services of the targets are left alone.
- name: Upgrade
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_selected: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) }}"
  tasks:
    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
        converges: true
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Install packages and upgrade the bundled services
      clusterctl_doors:
        doors: >-
          {{ [clusterctl_machine_role] | clusterctl_door('packages') + clusterctl_selected | clusterctl_door('upgrade')
          + clusterctl_services | clusterctl_schedulers | clusterctl_door('unlock') }}
        in_order: true
        last: true
      register: clusterctl_bundled

    - name: Keep the results
      ansible.builtin.set_fact:
      args: "{{ clusterctl_bundled.facts }}"

    - name: Upgrade what could not be bundled
      ansible.builtin.include_tasks: tasks/finish_upgrade.yml
      when: clusterctl_doors_left | length > 0

- name: Verify in the same run
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  ignore_unreachable: true
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_outlasts_cancel: true  # The nodes have converged, and must not count as left halfway.
  tasks:
    - name: Sync and verify
      ansible.builtin.import_tasks: tasks/verify_within.yml
