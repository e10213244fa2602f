---
argument_specs:
  main:
    short_description: Makes Docker trust the cluster's registry and log in to it
    options: &options
      registry_provider:
        type: str
        default: dtr
        description: C(distribution) (the open registry), C(dtr), C(external) (an existing one) or C(none). Without UCP, C(dtr) acts like C(external).
      registry_address:
        type: str
        default: ""
        description: Where all nodes reach the registry, with the port unless it is 443, such as C(registry.example.com:5000).
      registry_ca_file:
        type: path
        default: ""
        description: A PEM file on the controller with the registry's CA; by default clusterctl's own CA, or the system's CAs for an external registry.
      registry_username:
        type: str
        default: ""
        description: The user as which root on each node logs in; by default C(clusterctl) for the open registry, and no login for any other.
      registry_password:
        type: str
        default: ""
        no_log: true
        description: >-
          The password of C(registry_username). For C(clusterctl), the default is generated and kept in C(pki/registry/password) in the controller's state
          directory.
      registry_wait:
        type: int
        default: 30
        description: Seconds that verify waits for a busy or silent registry.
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
