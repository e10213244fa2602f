---
# The door compare runs these tasks in check mode.
- name: Let the service read its key
  ansible.builtin.file:
    path: "{{ distribution_etc }}/server.key"
    group: clusterctl-registry
    mode: "0640"
  register: distribution_key

- name: Ask for a certificate
  ansible.builtin.command:
    argv: [openssl, req, -new, -key, "{{ distribution_etc }}/server.key", -subj, /CN=registry]
  register: distribution_request
  changed_when: false
  check_mode: false

- name: Read the certificate and the users that the replica has
  ansible.builtin.slurp:
    src: "{{ distribution_etc }}/{{ item }}"
  loop: [server.crt, htpasswd]
  register: distribution_present
  failed_when: false
  no_log: true

- name: Sign the certificate
  clusterctl_ca:
    directory: "{{ distribution_pki }}"
    common_name: clusterctl registry
    name: registry
    alternatives: "{{ distribution_names }}"
    csr: "{{ distribution_request.stdout }}"
    certificate: "{{ distribution_present.results[0].content | default('') | b64decode }}"
  delegate_to: localhost
  become: false
  register: distribution_signed

- name: Write the certificates
  ansible.builtin.copy:
    dest: "{{ item.dest }}"
    content: "{{ item.content }}"
    mode: "0644"
  loop:
    - {dest: "{{ distribution_etc }}/server.crt", content: "{{ distribution_signed.certificate }}"}
    - {dest: "{{ distribution_etc }}/ca.crt", content: "{{ distribution_signed.authority }}"}
  loop_control: {label: "{{ item.dest }}"}
  register: distribution_certificates

- name: Try the passwords
  ansible.builtin.command:
    argv: [htpasswd, -vi, "{{ distribution_etc }}/htpasswd", "{{ item.key }}"]
    stdin: "{{ item.value }}"
  loop: "{{ distribution_accounts | dict2items }}"
  register: distribution_tried
  changed_when: false
  failed_when: false
  check_mode: false
  no_log: true

# Each hash has a new salt, so they are made only if one is wrong, missing or too many.
- name: Hash the passwords
  ansible.builtin.command:
    argv: [htpasswd, -niB, "{{ item.key }}"]
    stdin: "{{ item.value }}"
  loop: "{{ distribution_accounts | dict2items }}"
  register: distribution_hashed
  changed_when: false
  check_mode: false
  no_log: true
  when: >-
    distribution_tried.results | rejectattr('rc', 'eq', 0) | list | length > 0
    or (distribution_present.results[1].content | b64decode).split() | length != distribution_accounts | length

- name: Write the users
  ansible.builtin.copy:
    dest: "{{ distribution_etc }}/htpasswd"
    content: "{{ distribution_hashed.results | map(attribute='stdout') | join('\n') }}\n"
    group: clusterctl-registry
    mode: "0640"
  diff: false
  register: distribution_users_written
  when: distribution_hashed is not skipped

- name: Write the settings and the units
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    group: "{{ 'clusterctl-registry' if item.mode == '0640' else 'root' }}"
    mode: "{{ item.mode }}"
  loop: "{{ distribution_files + (distribution_mount_files if distribution_share else []) + (distribution_boot_files if distribution_storage == 'nfs' else []) }}"
  loop_control: {label: "{{ item.dest }}"}
  diff: false
  register: distribution_written

# A handler would be lost if the run broke off. The unit notes when it has started, and this finds what has changed since.
- name: Find files that are newer than the running service
  ansible.builtin.command:
    argv: [find, "{{ distribution_etc }}", /etc/systemd/system/clusterctl-registry.service, /usr/bin/docker-registry,
           -type, f, -cnewer, /run/clusterctl-registry/started]
  register: distribution_outdated
  changed_when: false
  failed_when: false
  check_mode: false
