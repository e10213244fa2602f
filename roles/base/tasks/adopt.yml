---
- name: Record what belongs to the operator, and leave the note
  base_adoption:
    op: adopt
    node: "{{ clusterctl_node }}"
    controller: "{{ clusterctl_controller_id | default('') }}"
    order: "{{ clusterctl_order | default('') }}"
    note: "{{ clusterctl_note | default({}) }}"
    docker_data_root: "{{ base_docker_data_root }}"
    etcd_data_dir: "{{ base_etcd_data_dir }}"
