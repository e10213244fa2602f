---
- name: Keep the unit of the package off, if clusterctl has installed it
  ansible.builtin.systemd:
    name: keepalived.service
    enabled: false
    state: stopped
  when: "'keepalived' in clusterctl_installed.own | default([])"

- name: Create the folder of the service
  ansible.builtin.file:
    path: "{{ registry_vip_etc }}"
    state: directory
    mode: "0700"

- name: Configure the service
  ansible.builtin.import_tasks: configure.yml

- name: Run the service
  ansible.builtin.systemd:
    name: clusterctl-registry-vip.service
    state: "{{ 'restarted' if registry_vip_outdated.stdout_lines else 'started' }}"
    enabled: true
    daemon_reload: "{{ registry_vip_outdated.rc != 0 or registry_vip_outdated.stdout_lines | length > 0 }}"
