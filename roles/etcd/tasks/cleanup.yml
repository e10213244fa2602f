---
- name: Take this node off the member list
  etcd_node:
    operation: remove
    settings: "{{ etcd_settings }}"
    members:
      - name: "{{ inventory_hostname }}"
        address: "{{ hostvars | etcd_address_of(inventory_hostname) }}"
        id: "{{ (clusterctl_recorded | default({})).etcd | default('') }}"
        by_name: true
    others: "{{ etcd_others }}"
  delegate_to: "{{ etcd_through or inventory_hostname }}"
  when: etcd_through | length > 0
  register: etcd_removed
  failed_when: etcd_removed is failed and not etcd_dissolving
  vars:
    etcd_through: "{{ hostvars | clusterctl_peer_for(inventory_hostname, anyone=true) }}"

- name: Stop the member and remove what the level promises
  etcd_node:
    operation: wipe
    settings: "{{ etcd_settings }}"
    others: "{{ etcd_others }}"
    level: "{{ etcd_level }}"
    # If the cluster has answered above, what still lists this member is the old majority from before a recovery.
    dissolving: "{{ etcd_dissolving | bool or (clusterctl_peer | default('') | length > 0 and etcd_removed.namesakes is defined) }}"

- name: Revoke the certificate that stays on the node
  ansible.builtin.include_tasks: revoke.yml
  vars:
    etcd_gone: ["{{ inventory_hostname }}"]
  when: etcd_level == 'membership'
