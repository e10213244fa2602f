---
# The agent needs only Python.
haproxy_agent_packages: []
