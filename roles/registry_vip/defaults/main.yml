---
# Every variable is described in meta/argument_specs.yml.
registry_vip: ""  # noqa: var-naming[no-role-prefix]
registry_vip_router_id: 0
registry_vip_wait: 20
