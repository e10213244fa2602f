---
# Every variable is described in meta/argument_specs.yml.
haproxy_agent_port: 8405
haproxy_agent_wait: 15
