---
# Makes the one target the only member of each service that has no majority, and removes clusterctl_lost. The peers are all other nodes that live.
- name: Point the other nodes at the survivor
  hosts: clusterctl_targets:clusterctl_peers
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  ignore_unreachable: true
  vars: {ansible_ssh_timeout: 8, ansible_ssh_retries: 0}
  tasks:
    - name: Leave out the survivor
      ansible.builtin.meta: end_host
      when: inventory_hostname in groups.clusterctl_targets

    - name: Begin
      clusterctl_node:
      register: clusterctl_begun
      failed_when: false

    - name: Leave out nodes that do not answer
      ansible.builtin.meta: end_host
      when: clusterctl_begun.facts.clusterctl_node is not defined

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Redirect the node
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: detour
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}

- name: Recover
  hosts: clusterctl_targets
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  vars:
    clusterctl_intact: "{{ clusterctl_reports | default({}) | clusterctl_intact_services(inventory_hostname) }}"
  tasks:
    - name: Refuse several survivors
      ansible.builtin.fail:
        msg: a cluster is rebuilt from one manager, so clusterctl_targets must hold only that one
      when: groups.clusterctl_targets | length != 1

    - name: Begin
      clusterctl_node:
        fence: "{{ clusterctl_fence_runs | default([]) }}"
      register: clusterctl_begun

    - name: Know this node
      ansible.builtin.set_fact:
      args: "{{ clusterctl_begun.facts }}"

    - name: Rebuild the services, the scheduler first
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: recover
      loop: "{{ clusterctl_services | clusterctl_recoverable(clusterctl_services | clusterctl_schedulers) }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Wait for the other nodes
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: await_nodes
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}

- name: End the redirection
  hosts: clusterctl_targets:clusterctl_peers
  strategy: linear
  gather_facts: false
  become: true
  any_errors_fatal: false
  environment: {CLUSTERCTL_RUN_ID: "{{ clusterctl_run_id | default('') }}"}
  ignore_unreachable: true
  vars: {clusterctl_recovered: true}
  tasks:
    - name: Leave out the survivor and the nodes that did not answer
      ansible.builtin.meta: end_host
      when: inventory_hostname in groups.clusterctl_targets or clusterctl_node is not defined

    - name: End the redirection of the node
      ansible.builtin.include_role:
        name: "{{ clusterctl_service }}"
        tasks_from: detour
      loop: "{{ clusterctl_services | clusterctl_schedulers }}"
      loop_control: {loop_var: clusterctl_service}

    - name: Unlock the other managers, which rejoin next
      ansible.builtin.import_tasks: tasks/unlock.yml
      when: clusterctl_role == 'manager'
