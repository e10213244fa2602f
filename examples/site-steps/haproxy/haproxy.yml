---
# Uses HAProxy's statistics page, which needs `stats admin if TRUE` and `stats auth`. Its servers must have the names of the nodes.
# Set balancer_url (http://lb:8404/stats), balancer_backend, balancer_user and balancer_password. Nodes without a server are skipped.
- name: Talk to HAProxy from the controller
  delegate_to: localhost
  become: false
  vars:
    balancer_row: "{{ balancer_backend }},{{ inventory_hostname }},"
    balancer_columns: {scur: 4, status: 17}
  block:
    - name: List the servers
      ansible.builtin.uri: &list
        url: "{{ balancer_url }};csv"
        url_username: "{{ balancer_user }}"
        url_password: "{{ balancer_password }}"
        force_basic_auth: true
        use_proxy: false
        return_content: true
      register: balancer_before

    - name: Make sure that the backend exists
      ansible.builtin.assert:
        that: balancer_before.content.splitlines() | select('match', balancer_backend | regex_escape ~ ',BACKEND,') | list | length > 0
        fail_msg: "HAProxy has no backend {{ balancer_backend }}"

    - name: Change the server
      when: balancer_before.content.splitlines() | select('match', balancer_row | regex_escape) | list | length > 0
      block:
        - name: Set the server's state
          ansible.builtin.uri:
            url_username: "{{ balancer_user }}"
            url_password: "{{ balancer_password }}"
            force_basic_auth: true
            use_proxy: false
            url: "{{ balancer_url }}"
            method: POST
            body_format: form-urlencoded
            body: {b: "{{ balancer_backend }}", s: "{{ inventory_hostname }}", action: "{{ balancer_action }}"}
            status_code: 303
          register: balancer_answer
          failed_when: balancer_answer.location | default('') is not search('st=(DONE|NONE)')

        - name: Wait for the server in HAProxy
          ansible.builtin.uri: *list
          register: balancer_now
          until: >-
            (balancer_now.content.splitlines() | select('match', balancer_row | regex_escape) | first).split(',')[balancer_columns[balancer_column]]
            is match(balancer_awaits)
          retries: "{{ balancer_wait | default(120) }}"
          delay: 1
