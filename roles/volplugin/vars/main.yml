---
# What library/volplugin_node.py works with.
volplugin_source: "{{ volplugin_archive | default('', true) | replace('{version}', volplugin_version | string) }}"
volplugin_settings:
  name: "{{ inventory_hostname }}"
  address: "{{ clusterctl_node.address }}"
  managers: "{{ hostvars | volplugin_managers(inventory_hostname) }}"
  store: "{{ clusterctl_role == 'manager' }}"
  driver: "{{ clusterctl_role != 'manager' or clusterctl_capabilities | default([]) | intersect(['service-worker', 'can-run-user-containers']) | length > 0 }}"
  version: "{{ volplugin_version }}"
  archive: "{{ volplugin_source }}"
  archive_found: "{{ volplugin_source is file }}"
  url: "{{ volplugin_source if volplugin_source is match('https?://') else '' }}"
  checksum: "{{ volplugin_checksums | volplugin_checksum(volplugin_version) }}"
  networks: "{{ hostvars | volplugin_networks(inventory_hostname, volplugin_networks) }}"
  firewall: "{{ lookup('ansible.builtin.file', 'firewall', rstrip=false) }}"
  firewall_watch: "{{ lookup('ansible.builtin.file', 'firewall-watch', rstrip=false) if volplugin_watches_firewalld else '' }}"
  supervise: "{{ lookup('ansible.builtin.file', role_path ~ '/module_utils/volplugin_supervisor.py', rstrip=false) }}"
  start_driver: "{{ lookup('ansible.builtin.file', role_path ~ '/module_utils/volplugin_driver.py', rstrip=false) }}"
  python: "{{ '/usr/bin/python3' if clusterctl_node.has_usual_python | default(true) else clusterctl_hardware.python }}"
  in_cluster: "{{ hostvars | volplugin_in_cluster(inventory_hostname) }}"
  data_dir: "{{ volplugin_data_dir }}"
  etcd_port: "{{ volplugin_etcd_port }}"
  peer_port: "{{ volplugin_etcd_peer_port }}"
  api_port: "{{ volplugin_port }}"
  plugin_name: "{{ volplugin_driver_name }}"
  global: "{{ volplugin_global }}"
  policies: "{{ volplugin_policies }}"
  trials: "{{ volplugin_trials }}"
  registry_volume: "{{ dtr_volume_options | default({}, true) if 'dtr' in clusterctl_services | default([]) and dtr_storage | default('') == 'volplugin' else {} }}"
  wait: "{{ volplugin_wait }}"
  verify_wait: "{{ clusterctl_look_wait | default(volplugin_verify_wait) }}"
  skips_trials: "{{ clusterctl_looking | default(false) }}"
  trial_wait: "{{ volplugin_trial_wait }}"
  download_wait: "{{ volplugin_download_wait }}"

# The member of the store on this manager, for the module etcd_node of role etcd.
volplugin_member_settings:
  role: volplugin
  name: "{{ inventory_hostname }}"
  address: "{{ etcd_address | default('', true) or ansible_host | default(inventory_hostname) }}"
  explicit: "{{ etcd_address | default('', true) | length > 0 }}"
  interface: "{{ control_interface | default('', true) }}"
  vip: "{{ service_vip | default('', true) }}"
  cluster_name: "{{ clusterctl_cluster_name | default('default', true) }}-volplugin"
  secure: false
  v2: true
  client_port: "{{ volplugin_etcd_port }}"
  peer_port: "{{ volplugin_etcd_peer_port }}"
  unit: clusterctl-volplugin-etcd.service
  own_unit: true
  user: clusterctl-volplugin
  config_dir: /etc/clusterctl-volplugin
  data_dir: "{{ volplugin_data_dir }}"
  wait: "{{ volplugin_wait }}"
  join_wait: "{{ volplugin_wait }}"
  verify_wait: "{{ clusterctl_look_wait | default(volplugin_verify_wait) }}"

volplugin_others: "{{ hostvars | clusterctl_recorded_elsewhere(inventory_hostname, 'volplugin') }}"
volplugin_other_managers: "{{ hostvars | volplugin_managers(inventory_hostname) | rejectattr('name', 'equalto', inventory_hostname) | list }}"

# A node that is commissioned already gets the watcher only together with the rules of base_open_ports.
volplugin_watches_firewalld: >-
  {{ 'firewalld' in clusterctl_node.firewall.active | default([])
  and (hostvars[inventory_hostname] | clusterctl_is_newcomer or hostvars[inventory_hostname] | clusterctl_manages_firewall) }}
