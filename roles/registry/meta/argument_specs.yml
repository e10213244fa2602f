---
argument_specs:
  main:
    short_description: Let the engine of this node trust the registry and log in to it
    options: &options
      registry_provider:
        type: str
        default: dtr
        description: >-
          Where images are kept. C(dtr) is Docker Trusted Registry on nodes of the cluster, which needs C(scheduler_provider) C(ucp-swarm); with C(swarm-mode)
          it means the same as C(external), a registry that is there already. With C(none) nothing is set up.
      registry_address:
        type: str
        default: ""
        description: Host name or address, and port unless it is 443, under which all nodes reach the registry, for example C(registry.example.com:5000).
      registry_ca_file:
        type: path
        default: ""
        description: >-
          File on the control host with the authority that signed the registry's certificate (PEM). Empty means the authority that clusterctl makes for DTR; for
          another registry those that the system trusts.
      registry_username:
        type: str
        default: ""
        description: User with whom root's engine client logs in to the registry. Empty leaves that out.
      registry_password:
        type: str
        default: ""
        no_log: true
        description: Password of that user.
      registry_wait:
        type: int
        default: 30
        description: Seconds that the verify door waits for a registry that is busy or does not answer.
  upgrade:
    short_description: Like main
    options: *options
  check:
    short_description: "Read-only: what speaks against the variables"
    options: *options
  verify:
    short_description: "Read-only: ask the engine whether it gets on with the registry"
    options: *options
  cleanup:
    short_description: Remove authority and credentials from this node
    options: *options
  forget:
    short_description: Does nothing, a registry knows no nodes
    options: *options
  compare:
    short_description: "Read-only: name what main would change"
    options: *options
