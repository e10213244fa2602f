---
- name: Get a key
  ansible.builtin.import_tasks: key.yml

- name: Get a certificate
  ansible.builtin.import_tasks: certificate.yml

# Only before a new cluster is started, that is once in its life.
- name: Look for data of a cluster on the other managers
  etcd_node:
    operation: probe
    settings: "{{ etcd_settings }}"
  loop: "{{ etcd_other_managers | map(attribute='name') | list if (etcd_first or etcd_comes_later) and not etcd_prepared.has_data else [] }}"
  loop_control: {loop_var: etcd_other}
  delegate_to: "{{ etcd_other }}"
  register: etcd_probed
  failed_when: false
  ignore_unreachable: true

- name: Run the member
  etcd_node:
    operation: converge
    settings: "{{ etcd_settings }}"
    peers: "{{ etcd_other_managers }}"
    others: "{{ etcd_others }}"
    certificate: "{{ etcd_signed.certificate }}"
    authority: "{{ etcd_signed.authority }}"
    revoked: "{{ etcd_signed.revoked }}"
    # A manager that was not reached may hold the cluster that an interrupted job has founded.
    bootstrap: "{{ etcd_first or etcd_comes_later and etcd_probed.results | default([]) | rejectattr('has_data', 'defined') | list == [] }}"
    pending: "{{ hostvars | etcd_pending(inventory_hostname, ansible_play_hosts) }}"
    holders: "{{ etcd_probed.results | default([]) | selectattr('has_data', 'defined') | selectattr('has_data') | map(attribute='etcd_other') | list }}"
