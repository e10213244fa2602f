---
distribution_pki: "{{ clusterctl_pki_dir }}/registry"
distribution_etc: /etc/clusterctl-registry

# The role registry logs every engine in with the same name and password.
distribution_login: "{{ registry_username | default('clusterctl', true) }}"
distribution_password: "{{ registry_password | default('', true) or (distribution_pki ~ '/password') | clusterctl_stored_secret }}"
distribution_accounts: "{{ distribution_users | combine({distribution_login: distribution_password}) }}"

# Clients reach a replica by any of these names. haproxy serves it at the managers' address.
distribution_names: >-
  {{ [registry_address | regex_replace(':[0-9]+$', '') | trim('[]'), registry_vip | default('', true), service_vip | default('', true),
  clusterctl_node.address, '127.0.0.1'] | select | unique | list }}

distribution_storage: "{{ dtr_storage | default('local', true) | replace('filesystem', 'local') }}"
distribution_share: "{{ dtr_nfs_url | default('', true) if distribution_storage == 'nfs' else '' }}"
distribution_folder: "{{ '/srv/clusterctl_images' if distribution_share else distribution_directory }}"
distribution_s3_given: "{{ dtr_storage_settings | default({}, true) }}"
# With a regionendpoint, registry 2 puts the bucket into the path. Registry 3 puts it into the host name, unless it is told not to.
distribution_s3: >-
  {{ {'region': 'us-east-1'}
  | combine({'forcepathstyle': true} if distribution_s3_given.regionendpoint | default('') and distribution_prepared.major | default(0) | int >= 3 else {})
  | combine(distribution_s3_given) }}
# This text names the place of the images, and holds no secret.
distribution_place: >-
  {{ 's3://' ~ distribution_s3.bucket | default('') ~ distribution_s3.rootdirectory | default('') if distribution_storage == 's3'
  else distribution_share or distribution_directory }}
distribution_owns_images: "{{ distribution_storage == 'local' and distribution_directory == '/var/lib/clusterctl-registry' }}"
distribution_deletes_images: "{{ clusterctl_cleanup_level == 'images' and distribution_owns_images | bool }}"

distribution_files:
  - {path: "{{ distribution_etc }}/server.crt", content: "{{ distribution_signed.certificate }}"}
  - {path: "{{ distribution_etc }}/ca.crt", content: "{{ distribution_signed.authority }}"}
  - {path: "{{ distribution_etc }}/config.yml", content: "{{ lookup('ansible.builtin.template', 'config.yml.j2') }}", mode: "0640", group: clusterctl-registry}
  - {path: "{{ distribution_etc }}/curlrc", content: "{{ lookup('ansible.builtin.template', 'curlrc.j2') }}", mode: "0600"}
  - {path: "{{ distribution_etc }}/place", content: "{{ distribution_place }}\n", mode: "0640", group: clusterctl-registry}
  - {path: /etc/systemd/system/clusterctl-registry.service, content: "{{ lookup('ansible.builtin.template', 'clusterctl-registry.service.j2') }}"}
distribution_boot_files:
  - {path: /etc/systemd/system/clusterctl-registry-boot.service, content: "{{ lookup('ansible.builtin.template', 'clusterctl-registry-boot.service.j2') }}"}
distribution_mount_files:
  - {path: /etc/systemd/system/srv-clusterctl_images.mount, content: "{{ lookup('ansible.builtin.template', 'images.mount.j2') }}"}
