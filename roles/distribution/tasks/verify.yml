---
- name: Look at the unit, and for settings that are overridden
  clusterctl_overridden:
    units: [clusterctl-registry.service]
    variables: REGISTRY_(STORAGE(_(FILESYSTEM|S3|DELETE|REDIRECT).*)?|AUTH.*|HEALTH.*|HTTP_(ADDR|SECRET|TLS.*))
  register: distribution_unit

- name: Try the replica
  distribution_node:
    op: verify
    running: "{{ distribution_unit.status.ActiveState | default('') == 'active' }}"
    port: "{{ distribution_port }}"
    wait: "{{ clusterctl_look_wait | default(distribution_wait) }}"
    repository: "{{ '' if clusterctl_looking | default(false) else 'clusterctl/verify-' ~ inventory_hostname | regex_replace('[^a-z0-9]+', '-') }}"
    folder: "{{ '' if distribution_storage == 's3' else distribution_folder }}"
  register: distribution_tried

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_distribution: >-
      {{ distribution_unit | clusterctl_unit_fact([{'wrong': distribution_tried.trouble, 'message': distribution_tried.trouble, 'cause': 'trial_image'}])
      | combine({'version': distribution_tried.version, 'endpoint': registry_address, 'certificate_ends': distribution_tried.certificate_ends,
      'warnings': distribution_unit.findings + ([distribution_low] if distribution_is_low else [])}) }}
  vars:
    distribution_is_low: "{{ distribution_tried.free_mb is defined and distribution_tried.free_mb < distribution_min_free_mb | int }}"
    distribution_low:
      code: disk_space
      remedy: prune
      message: less than {{ distribution_min_free_mb }} MB are free in {{ distribution_folder }}
      hint: run clusterctl node prune --services distribution
