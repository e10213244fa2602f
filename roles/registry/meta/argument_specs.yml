---
argument_specs:
  main:
    short_description: Let the engine of this node trust the registry and log in to it
    options: &options
      registry_provider:
        type: str
        default: dtr
        description: >-
          Where images are kept. C(dtr) is Docker Trusted Registry on cluster nodes and needs C(scheduler_provider) C(ucp-swarm); with C(swarm-mode) it means
          the same as C(external), an existing registry. C(distribution) is an open registry on cluster nodes. C(none) sets up nothing.
      registry_address:
        type: str
        default: ""
        description: Host name or address at which all nodes reach the registry, with the port unless it is 443, for example C(registry.example.com:5000).
      registry_ca_file:
        type: path
        default: ""
        description: >-
          File on the control host with the CA that signed the registry's certificate (PEM). Empty means the CA that clusterctl creates for its own, or the system's
          trusted CAs for any other registry.
      registry_username:
        type: str
        default: ""
        description: User name for root's Docker login to the registry. Empty skips the login, or means C(clusterctl) with C(distribution).
      registry_password:
        type: str
        default: ""
        no_log: true
        description: Password of that user. For C(clusterctl), the default is generated, in C(pki/registry/password) of the state folder.
      registry_wait:
        type: int
        default: 30
        description: Seconds that verification waits for a registry that is busy or does not answer.
  upgrade:
    short_description: Like main
    options: *options
  check:
    short_description: "Read-only: find problems in the variables"
    options: *options
  verify:
    short_description: "Read-only: ask the engine whether it can use the registry"
    options: *options
  cleanup:
    short_description: Remove the CA and credentials from this node
    options: *options
  forget:
    short_description: Does nothing; a registry does not track nodes
    options: *options
  compare:
    short_description: "Read-only: list what main would change"
    options: *options
  describe:
    short_description: "Read-only: describe the service on a machine that may be adopted"
    options: {}
