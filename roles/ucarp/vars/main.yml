---
# Group id and secret differ between clusters on one network segment.
ucarp_group: "{{ ucarp_vhid | int if ucarp_vhid | int > 0 else (clusterctl_cluster_name | hash('sha256'))[:8] | int(base=16) % 255 + 1 }}"
ucarp_key: "{{ ucarp_secret if ucarp_secret | length > 0 else (clusterctl_pki_dir ~ '/ucarp/secret') | clusterctl_stored_secret }}"

ucarp_provider: "{{ vip_provider | default('ucarp', true) }}"
ucarp_provider_problems: "{{ hostvars | ucarp_provider_problems(inventory_hostname, clusterctl_managers | default([]), ucarp_provider) }}"
ucarp_alone: "{{ clusterctl_managers | default([]) | difference([inventory_hostname]) | length == 0 }}"
ucarp_managers: "{{ clusterctl_managers | select('in', hostvars) | reject('in', clusterctl_silent | default([])) | list }}"
ucarp_cluster_ports: "{{ [swarm_port | default(2377)] if 'swarm' in clusterctl_services | default([]) else [] }}"

ucarp_directory: /usr/local/lib/clusterctl-ucarp
ucarp_config_directory: /etc/clusterctl-ucarp

# Any change to this, or to a file that ucarp gets, makes the next update restart ucarp in every cluster.
ucarp_config:
  vip: "{{ service_vip }}"
  vhid: "{{ ucarp_group | int }}"
  address: "{{ ansible_host | default(inventory_hostname) }}"
  interface: "{{ control_interface | default('', true) }}"
  ucarp: "{{ ucarp_program }}"
  advbase: "{{ ucarp_advbase | int }}"
  deadratio: "{{ ucarp_deadratio | int }}"
  skew: "{{ ucarp_advskew | int }}"
  skew_demoted: 240
  interval: "{{ ucarp_interval | int }}"
  check_command: "{{ ucarp_check_command }}"
  checks: >-
    {{ ['docker', 'swarm', 'etcd', 'ucp'] | select('in', clusterctl_services | default([]))
    | map('replace', 'ucp', 'ucp:' ~ ucp_controller_port | default(443)) | list }}
  check_interval: "{{ ucarp_check_interval | int }}"
  check_timeout: "{{ ucarp_check_timeout | int }}"
  check_failures: "{{ ucarp_check_failures | int }}"
ucarp_keepalived_config: {provider: keepalived, keepalived: "{{ ucarp_keepalived_program }}"}

# The doors main, found and compare share these.
ucarp_secret_directories:
  - {path: "{{ ucarp_config_directory }}", mode: "0700"}
ucarp_secret_files:
  - {path: "{{ ucarp_config_directory }}/secret", content: "{{ ucarp_key }}\n", mode: "0600", restart: false}
ucarp_directories:
  - {path: "{{ ucarp_directory }}"}
ucarp_files: >-
  {{ ucarp_common_files + (ucarp_keepalived_files if ucarp_provider == 'keepalived' else [])
  + ucarp_unit_files | map('ucarp_unit_file', ucarp_provider, clusterctl_hardware.python, clusterctl_node.has_usual_python) | list }}
ucarp_other_files: "{{ [] if ucarp_provider == 'keepalived' else [ucarp_directory ~ '/vip-keepalived'] }}"
ucarp_keepalived_files:
  - {path: "{{ ucarp_directory }}/vip-keepalived", content: "{{ lookup('ansible.builtin.file', 'vip-keepalived', rstrip=false) }}", mode: "0755"}
ucarp_common_files:
  - path: "{{ ucarp_config_directory }}/config.json"
    content: "{{ ucarp_config | combine(ucarp_keepalived_config if ucarp_provider == 'keepalived' else {}) | to_nice_json }}\n"
    mode: "0600"
  - path: "{{ ucarp_directory }}/vip"
    content: "{{ lookup('ansible.builtin.file', 'vip', rstrip=false) }}"
    mode: "0755"
    spares: [clusterctl-ucarp.service]  # The script only starts the provider. A new one restarts the watchdog, and the address stays.
  - {path: "{{ ucarp_directory }}/vip-up", content: "{{ lookup('ansible.builtin.file', 'vip-up', rstrip=false) }}", mode: "0755"}
  - {path: "{{ ucarp_directory }}/vip-down", content: "{{ lookup('ansible.builtin.file', 'vip-down', rstrip=false) }}", mode: "0755"}
ucarp_unit_files:
  - {path: /etc/systemd/system/clusterctl-ucarp.service, content: "{{ lookup('ansible.builtin.file', 'clusterctl-ucarp.service', rstrip=false) }}"}
  - {path: /etc/systemd/system/clusterctl-ucarp-watchdog.service, content: "{{ lookup('ansible.builtin.file', 'clusterctl-ucarp-watchdog.service', rstrip=false) }}"}
ucarp_units:
  - {name: clusterctl-ucarp.service, state: started, enabled: true}
  - {name: clusterctl-ucarp-watchdog.service, state: started, enabled: true}
ucarp_enabled_units:
  - {name: clusterctl-ucarp.service, enabled: true}
  - {name: clusterctl-ucarp-watchdog.service, enabled: true}
ucarp_stopped_units:
  - {name: clusterctl-ucarp-watchdog.service, state: stopped, enabled: false}
  - {name: clusterctl-ucarp.service, state: stopped, enabled: false}
ucarp_inputs:
  # Another secret asks for a restart, too, but is not shown.
  secret: "{{ (ucarp_key ~ clusterctl_cluster_name | default('')) | hash('sha256') | truncate(12, true, '', 0) }}"
