---
argument_specs:
  main:
    short_description: The role registry makes Docker trust the cluster's registry and log in to it
    options: &options
      registry_provider:
        type: str
        default: dtr
        description: >-
          C(registry_provider) selects the cluster's image registry: C(distribution) (an open-source registry on cluster nodes), C(dtr) (Docker Trusted Registry
          on cluster nodes), C(external) (an existing registry) or C(none). In a cluster without UCP, clusterctl cannot install DTR, so C(registry_provider:
          dtr) has the same effect as C(registry_provider: external).
      registry_address:
        type: str
        default: ""
        description: >-
          C(registry_address) is the host name or address at which all nodes reach the registry, with the port unless it is 443, for example
          C(registry.example.com:5000).
      registry_ca_file:
        type: path
        default: ""
        description: >-
          C(registry_ca_file) is a PEM file on the controller with the CA that signed the registry's certificate. If C(registry_ca_file) is empty, the nodes
          check the registry's certificate against clusterctl's own CA, provided that clusterctl installed the registry. For an external registry without
          C(registry_ca_file), the nodes use the operating system's CAs.
      registry_username:
        type: str
        default: ""
        description: >-
          C(registry_username) is the user name with which root on each node logs in to the registry. If C(registry_username) is empty, the nodes log in as
          C(clusterctl) to the open-source registry that clusterctl installs, and do not log in to any other registry.
      registry_password:
        type: str
        default: ""
        no_log: true
        description: >-
          C(registry_password) is the password with which the nodes log in to the registry as C(registry_username). For the registry user C(clusterctl), the
          default is a generated password, stored in C(pki/registry/password) in the controller's state directory.
      registry_wait:
        type: int
        default: 30
        description: C(registry_wait) sets how many seconds the verification of a node waits for a registry that is busy or does not answer.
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
