---
- name: Get a key
  ansible.builtin.import_tasks: key.yml

- name: Get a certificate
  ansible.builtin.import_tasks: certificate.yml

- name: Wait until all managers have a certificate
  ansible.builtin.meta: noop

- name: Start the member together with the others
  etcd_node:
    operation: found
    settings: "{{ etcd_settings }}"
    founding: "{{ etcd_founding }}"
    certificate: "{{ etcd_signed.certificate }}"
    authority: "{{ etcd_signed.authority }}"
    revoked: "{{ etcd_signed.revoked }}"
  when: etcd_founding | length > 0
  register: etcd_started
  vars:
    etcd_founding: "{{ hostvars | etcd_founding_plan(inventory_hostname) }}"

- name: Wait until all members have started
  ansible.builtin.meta: noop

- name: Let the members elect a leader while other services start
  ansible.builtin.meta: noop

- name: Wait until the member is healthy
  etcd_node:
    operation: finish_founding
    settings: "{{ etcd_settings }}"
    peers: "{{ etcd_other_managers }}"
    remaining: "{{ clusterctl_managers | select('in', ansible_play_hosts) | list }}"
  when: etcd_started is not skipped
  register: etcd_finished

- name: Report whether the service is complete
  ansible.builtin.set_fact:
    clusterctl_founded_etcd: "{{ etcd_finished.founded | default(false) }}"
