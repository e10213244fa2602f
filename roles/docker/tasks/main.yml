---
- name: Configure and run the engine
  clusterctl_unit:
    files: "{{ docker_files }}"
    absent: "{{ docker_absent }}"
    units: "{{ docker_units }}"

- name: Repair what containers need
  ansible.builtin.import_tasks: repair.yml
