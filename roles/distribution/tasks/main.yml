---
- name: Keep the unit of the package off, if clusterctl has installed it
  ansible.builtin.systemd:
    name: docker-registry.service
    enabled: false
    state: stopped
  when: "'docker-registry' in clusterctl_installed.own | default([])"

- name: Create the group of the service
  ansible.builtin.group:
    name: clusterctl-registry
    gid: "{{ distribution_uid }}"

- name: Create the user of the service
  ansible.builtin.user:
    name: clusterctl-registry
    uid: "{{ distribution_uid }}"
    group: clusterctl-registry
    home: /nonexistent
    create_home: false
    password_lock: true

- name: Create the folder for the settings
  ansible.builtin.file:
    path: "{{ distribution_etc }}"
    state: directory
    group: clusterctl-registry
    mode: "0750"

# A share keeps the owner that its server has given it.
- name: Create the folder for the images
  ansible.builtin.file:
    path: "{{ distribution_directory }}"
    state: directory
    owner: clusterctl-registry
    group: clusterctl-registry
    mode: "0750"
  when: distribution_storage == 'local'

# A power cut may have left an empty file.
- name: Try the key of the replica
  ansible.builtin.command:
    argv: [openssl, pkey, -noout, -in, "{{ distribution_etc }}/server.key"]
  register: distribution_key_tried
  changed_when: false
  failed_when: false
  check_mode: false

- name: Make the key of the replica
  ansible.builtin.command:
    argv: [openssl, genpkey, -algorithm, EC, -pkeyopt, "ec_paramgen_curve:P-256", -out, "{{ distribution_etc }}/server.key"]
  changed_when: true
  when: distribution_key_tried.rc != 0

- name: Configure the replica
  ansible.builtin.import_tasks: configure.yml

- name: Let the replica wait for its share at boot
  ansible.builtin.systemd:
    name: clusterctl-registry-boot.service
    enabled: true
    daemon_reload: "{{ distribution_written.changed }}"
  when: distribution_storage == 'nfs'

# systemd leaves a share mounted when its unit names another one. The start of the replica mounts the right one.
- name: Unmount a share that may be the former one
  ansible.builtin.systemd:
    name: srv-clusterctl_images.mount
    state: stopped
  when: distribution_share != '' and (distribution_outdated.rc != 0 or distribution_etc ~ '/place' in distribution_outdated.stdout_lines)

- name: Run the replica
  ansible.builtin.systemd:
    name: clusterctl-registry.service
    state: "{{ 'restarted' if distribution_outdated.stdout_lines else 'started' }}"
    enabled: true
    daemon_reload: "{{ distribution_outdated.rc != 0 or distribution_outdated.stdout_lines | length > 0 }}"
