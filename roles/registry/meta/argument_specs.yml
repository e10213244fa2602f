---
argument_specs:
  main:
    short_description: Let the engine of this node trust the registry and log in to it
    options: &options
      registry_provider:
        type: str
        default: dtr
        description: >-
          Which image registry the cluster uses: C(distribution) (an open-source registry on cluster nodes), C(dtr) (Docker Trusted Registry on cluster nodes),
          C(external) (an existing registry) or C(none). C(dtr) needs C(scheduler_provider: ucp-swarm), and means the same as C(external) in a plain swarm.
      registry_address:
        type: str
        default: ""
        description: Host name or address at which all nodes reach the registry, with the port unless it is 443, for example C(registry.example.com:5000).
      registry_ca_file:
        type: path
        default: ""
        description: >-
          PEM file on the controller with the CA that signed the registry's certificate. Empty means clusterctl's own CA for a registry that clusterctl
          installs, and the system's trusted CAs for any other registry.
      registry_username:
        type: str
        default: ""
        description: >-
          User name with which root on each node logs in to the registry. If this is empty, the nodes log in to the C(distribution) registry as C(clusterctl),
          and do not log in to any other registry.
      registry_password:
        type: str
        default: ""
        no_log: true
        description: >-
          Password with which the nodes log in to the registry as C(registry_username). For the user C(clusterctl), the default is a generated password, stored
          in C(pki/registry/password) in the state directory.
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
