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
distribution_s3: "{{ {'region': 'us-east-1'} | combine(dtr_storage_settings | default({}, true)) }}"
# This text names the place of the images, and holds no secret.
distribution_place: >-
  {{ 's3://' ~ distribution_s3.bucket | default('') ~ distribution_s3.rootdirectory | default('') if distribution_storage == 's3'
  else distribution_share or distribution_directory }}
distribution_owns_images: "{{ distribution_storage == 'local' and distribution_directory == '/var/lib/clusterctl-registry' }}"
distribution_deletes_images: "{{ clusterctl_cleanup_level == 'images' and distribution_owns_images | bool }}"

distribution_files:
  - {src: config.yml.j2, dest: "{{ distribution_etc }}/config.yml", mode: "0640"}
  - {src: curlrc.j2, dest: "{{ distribution_etc }}/curlrc", mode: "0600"}
  - {src: place.j2, dest: "{{ distribution_etc }}/place", mode: "0640"}
  - {src: clusterctl-registry.service.j2, dest: /etc/systemd/system/clusterctl-registry.service, mode: "0644"}
distribution_boot_files:
  - {src: clusterctl-registry-boot.service.j2, dest: /etc/systemd/system/clusterctl-registry-boot.service, mode: "0644"}
distribution_mount_files:
  - {src: images.mount.j2, dest: /etc/systemd/system/srv-clusterctl_images.mount, mode: "0644"}

# The module uri of Debian 12's Ansible cannot speak TLS on a node with Python 3.12 or later.
distribution_curl: [curl, --config, "{{ distribution_etc }}/curlrc"]
distribution_put: "{{ distribution_curl + ['--request', 'PUT', '--data-binary', '@-', '--header'] }}"

# Verify pushes this image, whose one layer is an empty archive. It never changes, so the registry does not grow.
distribution_url: "https://127.0.0.1:{{ distribution_port }}"
distribution_trial_url: "{{ distribution_url }}/v2/clusterctl/verify-{{ inventory_hostname | regex_replace('[^a-z0-9]+', '-') }}"
distribution_uploads: "{{ distribution_begun.stdout | regex_findall('(?im)^location: (\\S+)') | map('regex_replace', '^', distribution_url) | list }}"
distribution_trial_layer: "{{ '\x00' * 1024 }}"
distribution_trial_config:
  architecture: amd64
  os: linux
  rootfs: {type: layers, diff_ids: ["sha256:{{ distribution_trial_layer | hash('sha256') }}"]}
distribution_trial_manifest: >-
  {{ {'schemaVersion': 2, 'mediaType': 'application/vnd.docker.distribution.manifest.v2+json',
  'config': {'mediaType': 'application/vnd.docker.container.image.v1+json', 'size': distribution_trial_config | to_json | length,
  'digest': 'sha256:' ~ distribution_trial_config | to_json | hash('sha256')},
  'layers': [{'mediaType': 'application/vnd.docker.image.rootfs.diff.tar', 'size': 1024, 'digest': distribution_trial_config.rootfs.diff_ids[0]}]} }}
