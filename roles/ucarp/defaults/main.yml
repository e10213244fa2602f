---
# Every default stands in meta/argument_specs.yml, too, with its meaning.
vip_provider: ucarp  # noqa: var-naming[no-role-prefix]
ucarp_vhid: 0
ucarp_secret: ""
ucarp_program: /usr/sbin/ucarp
ucarp_keepalived_program: /usr/sbin/keepalived
ucarp_advbase: 1
ucarp_advskew: 0
ucarp_deadratio: 3
ucarp_interval: 2
ucarp_check_command: []
ucarp_check_interval: 3
ucarp_check_timeout: 5
ucarp_check_failures: 2
ucarp_verify_wait: 20
ucarp_handover_wait: 30
ucarp_connections_wait: 30
ucarp_ports_wait: 120
ucarp_listen: 1.5
