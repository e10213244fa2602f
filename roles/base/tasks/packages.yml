---
- name: Record what is there before the first change
  clusterctl_ownership:
    op: begin
    existing: "{{ clusterctl_existing | default('') }}"
    returning: "{{ clusterctl_returning | default(false) }}"
    controller: "{{ clusterctl_controller_id | default('') }}"
    order: "{{ clusterctl_order | default('') }}"
    note: "{{ clusterctl_note | default({}) }}"
    docker_data_root: "{{ base_docker_data_root }}"
    etcd_data_dir: "{{ base_etcd_data_dir }}"

- name: Know the operator's packages of the engine
  ansible.builtin.include_role:
    name: docker
    tasks_from: repository
  when: base_engine_source

# One step for the packages of every service of the host. Their services do not start before they are configured.
- name: Install the packages of all services
  clusterctl_packages:
    names: "{{ base_selected | clusterctl_packages(clusterctl_node.family, hostvars[inventory_hostname]) + base_extra_packages }}"
    family: "{{ clusterctl_node.family }}"
    kernel_modules: "{{ base_kernel_modules }}"
    exempt_units: "{{ base_exempt_units if 'base' in base_selected else omit }}"
    blacklist: "{{ base_blacklist }}"
    max_age: "{{ base_package_lists_max_age }}"
    lock_wait: "{{ base_lock_wait }}"
  register: clusterctl_installed

- name: Install the operator's archive of etcd
  ansible.builtin.include_role:
    name: etcd
    tasks_from: programs
  when: etcd_archive | default('', true) != '' and 'etcd' in base_selected
