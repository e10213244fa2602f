---
# Group id and secret differ between clusters on one network segment.
ucarp_group: "{{ ucarp_vhid | int if ucarp_vhid | int > 0 else (clusterctl_cluster_name | hash('sha256'))[:8] | int(base=16) % 255 + 1 }}"
ucarp_key: "{{ ucarp_secret if ucarp_secret | length > 0 else lookup('ansible.builtin.password', clusterctl_pki_dir ~ '/ucarp/secret', length=16, chars=['ascii_letters', 'digits']) }}"

ucarp_directory: /usr/local/lib/clusterctl-ucarp
ucarp_config_directory: /etc/clusterctl-ucarp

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
