---
- name: Configure and run the engine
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

- name: Repair what containers need
  ansible.builtin.import_tasks: repair.yml
