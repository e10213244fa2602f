---
# Every variable is described in meta/argument_specs.yml.
scheduler_provider: swarm-mode  # noqa: var-naming[no-role-prefix]
swarm_port: 2377
swarm_gossip_port: 7946
swarm_data_port: 4789
swarm_data_address: ""
swarm_address_pools: []
swarm_subnet_size: 24
swarm_wait: 90
swarm_verify_wait: 30
swarm_drain_wait: 600
swarm_unlock_key: ""
