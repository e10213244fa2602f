---
- name: Leave the supervisor to another manager
  volplugin_node:
    operation: resign
    settings: "{{ volplugin_settings }}"
  when: clusterctl_role == 'manager' or volplugin_prepared.has_store | default(false)

- name: Take this node off the list of the store's members
  etcd_node:
    operation: remove
    settings: "{{ volplugin_member_settings }}"
    members:
      - name: "{{ inventory_hostname }}"
        address: "{{ volplugin_member_settings.address }}"
        id: "{{ volplugin_recorded }}"
        by_name: true
    others: "{{ volplugin_others }}"
  delegate_to: "{{ volplugin_through or inventory_hostname }}"
  when: volplugin_through | length > 0 and (clusterctl_role == 'manager' or volplugin_recorded | length > 0)
  vars:
    volplugin_recorded: "{{ (clusterctl_recorded | default({})).volplugin | default('') }}"
    volplugin_through: "{{ hostvars | clusterctl_peer_for(inventory_hostname, anyone=true) }}"

- name: Stop the member and remove what the level promises
  etcd_node:
    operation: wipe
    settings: "{{ volplugin_member_settings }}"
    others: "{{ volplugin_others }}"
    level: >-
      {{ 'state' if clusterctl_cleanup.etcd_is_new | default(false) or clusterctl_cleanup.stores_are_stale | default(false)
      else clusterctl_cleanup_level | default('state') }}
