---
# What library/ucp_node.py works with. A file that cannot be read gives an empty value, and the door `check` says so.
ucp_settings:
  role: "{{ clusterctl_role }}"
  version: "{{ ucp_version }}"
  image: "{{ ucp_image }}"
  username: "{{ ucp_admin_username }}"
  password: >-
    {{ lookup('ansible.builtin.file', ucp_admin_password_file, errors='ignore') | default('', true) if ucp_admin_password_file else ucp_admin_password }}
  # Encoded, since Ansible takes a text in braces for a dictionary.
  license: "{{ (lookup('ansible.builtin.file', ucp_license_file, errors='ignore') | default('', true) if ucp_license_file else '') | b64encode }}"
  names: "{{ ([service_vip] if service_vip | default('', true) else []) + ucp_names }}"
  controller_port: "{{ ucp_controller_port }}"
  swarm_port: "{{ ucp_swarm_port }}"
  grpc_port: "{{ swarm_port | default(2377) }}"
  pull: "{{ ucp_pull }}"
  registry_username: "{{ image_registry_username }}"
  registry_password: "{{ image_registry_password }}"
  force_minimums: "{{ ucp_force_minimums }}"
  install_options: "{{ ucp_install_options }}"
  upgrade_options: "{{ ucp_upgrade_options }}"
  pod_cidr: "{{ ucp_pod_cidr }}"
  service_cidr: "{{ ucp_service_cidr }}"
  swarm_pools: "{{ swarm_address_pools | default([], true) }}"
  accept_risks: "{{ ucp_accept_risks }}"
  backup: "{{ ucp_backup }}"
  availability: "{{ clusterctl_availability | default('active', true) }}"
  wait: "{{ clusterctl_look_wait | default(ucp_wait) }}"
  tool_wait: "{{ ucp_tool_wait }}"
  verify_wait: "{{ clusterctl_look_wait | default(ucp_verify_wait) }}"
  answer_wait: "{{ ucp_answer_wait }}"
  leave_wait: "{{ ucp_leave_wait }}"

# A worker cannot ask UCP itself. This manager does it, with its own account if the worker has none.
ucp_manager: "{{ hostvars | clusterctl_peer_for(inventory_hostname, alive=ansible_play_hosts, anyone=true) }}"
ucp_manager_settings: "{{ ucp_settings | ucp_on_manager(hostvars[ucp_manager or inventory_hostname]) }}"

ucp_archives: "{{ image_archives | clusterctl_archives(['ucp', 'mke'], ucp_version) }}"

# The vendor's tool restores only its own version, which may be older than ucp_version.
ucp_saved_version: "{{ clusterctl_saved.ucp.version | default('') }}"
ucp_removed: "{{ hostvars[groups.clusterctl_targets[0]].ucp_uninstalled }}"

# Does the node leave the swarm in this run, too?
ucp_goes: "{{ 'swarm' in clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) }}"
