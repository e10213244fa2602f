---
# Drives clusterctl through its REST API (docs/rest.md).
- name: Bring the fleet to the list of machines
  hosts: localhost
  gather_facts: false
  vars:
    machines:
      - {name: node7, spec: {addr: 10.0.0.17, labels: {rack: r1}}}
      - {name: node8, spec: {addr: 10.0.0.18, labels: {rack: r2}}}
    common: {keep_vars: true, keep_labels: true, spec: {host_group: worker, allocation: in-service}}
    document: {nodes: "{{ machines | map('combine', common, recursive=true) | list }}"}
    api: https://127.0.0.1:9007/v1
    ca_file: /var/lib/clusterctl/api-pki/ca.crt
    token_file: /var/lib/clusterctl/token
    ansible_no_target_syslog: true  # Ansible would log the token.
  module_defaults:
    ansible.builtin.uri:
      ca_path: "{{ ca_file }}"
      headers: {Authorization: "Bearer {{ lookup('file', token_file) }}"}
      body_format: json
  tasks:
    - name: Compare the fleet with the list, once no job is in the way
      ansible.builtin.uri:
        url: "{{ api }}/plans"
        method: POST
        body: {document: "{{ document }}", dry_run: true}
      check_mode: false
      register: preview
      changed_when: ansible_check_mode and not preview.json.nothing | default(true)
      until: >-
        'busy' not in preview.json.warnings | default(preview.json.problems)
        | default([]) | map(attribute='code') | list
      retries: 720
      delay: 5

    - name: Make the changes
      when: not preview.json.nothing and not ansible_check_mode
      block:
        - name: Plan the changes
          ansible.builtin.uri:
            url: "{{ api }}/plans"
            method: POST
            body: {document: "{{ document }}"}
            status_code: 201
          register: plan

        - name: Apply the plan
          ansible.builtin.uri:
            url: "{{ api }}/plans/{{ plan.json.id }}/apply"
            method: POST
            body: {}
            status_code: [200, 202]
          changed_when: true

        - name: Wait for its jobs
          ansible.builtin.uri:
            url: "{{ api }}/plans/{{ plan.json.id }}?wait=1h&until=paused"
          register: ended
          until: >-
            ended.json.state | default('running') not in ['queued', 'running']
            or ended.status | default(0) in [401, 403, 404]
          retries: 100
          delay: 5
          failed_when: ended.json.state | default('') != 'succeeded'

    - name: Fail if a machine was left out
      ansible.builtin.fail:
        msg: "{{ result.warnings | selectattr('node', 'in', result.left_out) | list }}"
      vars: {result: "{{ plan.json | default(preview.json) }}"}
      when: result.left_out != []
