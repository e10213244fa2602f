---
# The registry runs on nodes of this cluster. It may come later than the nodes that use it.
registry_own: "{{ registry_provider == 'distribution' or (registry_provider == 'dtr' and scheduler_provider | default('swarm-mode', true) == 'ucp-swarm') }}"
# The role distribution creates this account, unless the operator has named another.
registry_has_own_login: "{{ registry_provider == 'distribution' and registry_username == '' }}"
registry_login_password: "{{ registry_password or ((clusterctl_pki_dir ~ '/registry/password') | clusterctl_stored_secret if registry_has_own_login else '') }}"
registry_own_authority: "{{ clusterctl_pki_dir }}/registry/ca.crt"
registry_authority_file: "{{ registry_ca_file if registry_ca_file else registry_own_authority if registry_own else '' }}"
registry_authority: "{{ lookup('ansible.builtin.file', registry_authority_file) if registry_authority_file is file else '' }}"
registry_settings:
  address: "{{ '' if registry_provider == 'none' else registry_address }}"
  authority: "{{ registry_authority }}"
  username: "{{ 'clusterctl' if registry_has_own_login else registry_username }}"
  given_authority: "{{ registry_ca_file | length > 0 }}"
