---
- name: Describe what is there
  volplugin_describe:
    subnet: "{{ clusterctl_node.subnet }}"
  register: volplugin_described

- name: Report
  ansible.builtin.set_fact:
    clusterctl_description_volplugin: "{{ volplugin_described.description }}"
