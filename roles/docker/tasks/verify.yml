---
- name: Look whether everything is as it was left
  docker_setup:
    data_root: "{{ docker_data_root }}"
    log_options: "{{ docker_log_options }}"
    options: "{{ docker_daemon_options }}"
    slice: "{{ docker_containers_slice }}"
    marker: "{{ docker_marker }}"
    files: "{{ docker_files }}"
    absent: "{{ docker_absent }}"
    units: "{{ docker_units }}"
    reloads: "{{ 'docker' | clusterctl_reloads }}"
  check_mode: true
  changed_when: false
  register: docker_seen

- name: Examine what containers need
  docker_health:
    operation: verify
    data_root: "{{ docker_data_root }}"
    options: "{{ docker_daemon_options }}"
    log_options: "{{ docker_log_options }}"
    node: "{{ clusterctl_node }}"
    drifted: "{{ docker_seen.changes | length > 0 }}"
    min_free_mb: "{{ docker_min_free_mb }}"
    start_probe: "{{ docker_start_probe | bool and not clusterctl_looking | default(false) }}"
    more_follows: "{{ clusterctl_awaited is defined or (clusterctl_verify_ports | default(false) and clusterctl_availability == 'drain') }}"
    wait: "{{ 0 if docker_seen.units['docker.service'].active in ['inactive', 'failed'] else clusterctl_look_wait | default(docker_wait) }}"
  register: docker_examined
  failed_when: false

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_docker: >-
      {{ docker_examined | docker_verdict(docker_seen.changes, docker_version, docker_seen.units['docker.service'].enabled) | clusterctl_with_drift
      | combine({'reload': true} if docker_seen.reloaded | default(false) else {}) }}
