---
# What the role lays down: used by `main`, and by `verify` to look whether it is still so.
base_name_files:
  - {path: /etc/hostname, content: "{{ inventory_hostname }}\n", in_place: true}
# A machine that was set up by hand and adopted keeps its names, unless the operator has set the variable. hostvars lacks the role's defaults.
base_by_hand: "{{ clusterctl_node.adoption.by_hand | default(false) }}"
base_sets_name: "{{ base_set_host_name and (not base_by_hand or 'base_set_host_name' in hostvars[inventory_hostname]) }}"
base_sets_hosts: "{{ base_manage_hosts and (not base_by_hand or 'base_manage_hosts' in hostvars[inventory_hostname]) }}"
# A node that is called by its address leaves its machine the name that it has.
base_host_name: "{{ inventory_hostname if base_sets_name and not inventory_hostname | base_is_address else '' }}"
base_files: "{{ base_name_files if base_host_name else [] }}"
base_hosts_lines: >-
  {{ hostvars | base_hosts(inventory_hostname, base_endpoint_alias) if base_sets_hosts else [] }}
base_blocks:
  - path: /etc/hosts
    name: hosts
    content: "{{ base_hosts_lines | join('\n') }}"
# A healthy node needs only its own lines. One that is called by its address has none: it lists only managers, which come and go.
base_own: "{{ base_hosts_lines | base_own_lines(inventory_hostname, base_endpoint_alias) }}"
base_needed_blocks: "{{ base_blocks | map('combine', {'enough': base_own}) | list if base_own or not base_hosts_lines else [] }}"
base_was_named: "{{ base_host_name != '' and clusterctl_hardware.host_name == base_host_name }}"

# The services whose packages are installed, and whether the operator says where those of the engine are.
base_selected: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) }}"
base_engine_source: "{{ 'docker' in base_selected and (docker_repository | default('', true) or docker_packages_dir | default('', true)) | length > 0 }}"
# The engine does not start without this module.
base_kernel_modules: "{{ ['xt_addrtype'] if 'docker' in base_selected else [] }}"

# The problems of services that have no package list for the node's OS family, and the remaining services.
base_unsupported: "{{ base_selected | base_family_problems(clusterctl_node.family) }}"
base_supported: "{{ base_selected | reject('in', base_unsupported | map(attribute='service') | list) | list }}"

# An upgrade of these packages restarts their service. dnf-automatic has no list that a file could add to.
base_restarting_packages:
  docker: [docker.io, docker-cli, docker-ce, docker-ce-cli, docker-ce-rootless-extras, docker-ee, docker-ee-cli, docker-engine, containerd, containerd.io, runc]
  etcd: [etcd, etcd-server, etcd-client]
base_blacklist: >-
  {{ clusterctl_services | select('in', base_restarting_packages) | map('extract', base_restarting_packages) | flatten
  if base_block_unattended_upgrades | bool and clusterctl_node.family == 'Debian' else [] }}
# needrestart would restart these units after the update of a library.
base_exempt_units: >-
  {{ ['clusterctl-.*', 'containerd', 'docker'] + (['etcd'] if 'etcd' in clusterctl_services else []) if base_block_unattended_upgrades | bool else [] }}

# These programs came from archives. They go with the packages, even if the node has not run their service for a while.
base_unpackaged: [/usr/local/libexec/clusterctl-etcd]

# The data folders of other roles. Their contents are recorded before a package can change them.
base_docker_data_root: "{{ docker_data_root | default('/var/lib/docker') }}"
base_etcd_data_dir: "{{ etcd_data_dir | default('/var/lib/etcd/clusterctl') }}"

# The cluster's ports in firewalld and ufw. All nodes have to reach a manager, so only a manager looks for nodes outside the networks.
base_manages_firewall: "{{ hostvars[inventory_hostname] | clusterctl_manages_firewall }}"
base_newcomer: "{{ hostvars[inventory_hostname] | clusterctl_is_newcomer }}"
base_openings: "{{ hostvars[inventory_hostname] | clusterctl_openings }}"
base_firewall_obstacles: >-
  {{ base_firewall_seen | base_firewall_failures
  + hostvars | base_firewall_outsiders(ansible_play_hosts if clusterctl_role == 'manager' else [], base_openings) }}

# A patch leaves these packages to an upgrade of their service.
base_held_packages: "{{ clusterctl_services | select('in', base_restarting_packages) | map('extract', base_restarting_packages) | flatten }}"
base_service_packages: "{{ (base_held_packages + base_versioned.values() | flatten) | unique }}"
base_patched_services: "{{ base_service_packages if clusterctl_with_services | default(false) | bool else [] }}"
base_versioned: "{{ clusterctl_services | base_versioned_packages(hostvars[inventory_hostname]) }}"
base_chosen_packages: "{{ base_versioned | list | clusterctl_packages(clusterctl_node.family, hostvars[inventory_hostname]) }}"
# The search for updates takes about a second, so the verify stages of most jobs leave it out.
base_seeks_updates: "{{ base_watch_updates | bool and (clusterctl_looking | default(false) or clusterctl_asks_for_updates | default(false)) }}"
base_update_codes: [security_updates, reboot_due, updates_held, updates_unknown, service_updates, security_kept_back, packages_unfinished,
                    source_refused, kernel_not_running, boot_nearly_full, unattended_reboots]
# The update that has turned these reboots off also ends their warning.
base_mended_codes: "{{ ['unattended_reboots'] if clusterctl_installed.changes | default([]) | select('search', 'no-reboots') | list else [] }}"
# A survey asks about these nodes, which a plan drains.
base_drained: "{{ clusterctl_drains | default([]) | flatten | map(attribute='name') | list }}"
# The controller needs these seconds to end the job that switches its own machine off.
base_halt_delay: 30
