---
- name: Ask systemd about the service
  ansible.builtin.systemd:
    name: clusterctl-registry.service
  register: distribution_unit
  failed_when: false

- name: Read the version and the end of the certificate
  ansible.builtin.command:
    argv: "{{ item }}"
  loop:
    - [dpkg-query, --show, "--showformat=${Version}", docker-registry]
    - [openssl, x509, -noout, -enddate, -dateopt, iso_8601, -in, "{{ distribution_etc }}/server.crt"]
  register: distribution_read
  changed_when: false
  failed_when: false
  check_mode: false

- name: Assume that the replica works
  ansible.builtin.set_fact:
    distribution_trouble: ""

- name: Try the replica
  when: distribution_unit.status.ActiveState | default('') == 'active'
  block:
    - name: Log in
      ansible.builtin.command:
        argv: "{{ distribution_curl + [distribution_url ~ '/v2/'] }}"
      changed_when: false
      register: distribution_answer
      until: distribution_answer is succeeded
      retries: "{{ clusterctl_look_wait | default(distribution_wait) }}"
      delay: 1

    - name: Push and pull an image
      ansible.builtin.include_tasks: trial.yml
      when: not clusterctl_looking | default(false)
  rescue:
    - name: Note what has failed
      ansible.builtin.set_fact:
        distribution_trouble: >-
          {{ 'the replica does not answer' if distribution_answer.failed else 'an image cannot be pushed and pulled' }}:
          {{ ansible_failed_result.stderr | default('') or 'it differs from what was pushed' }}

- name: Find settings that are overridden
  clusterctl_overridden:
    units: [clusterctl-registry.service]
    variables: REGISTRY_(STORAGE(_(FILESYSTEM|S3|DELETE|REDIRECT).*)?|AUTH.*|HEALTH.*|HTTP_(ADDR|SECRET|TLS.*))
  register: distribution_overridden

- name: Report
  ansible.builtin.set_fact:
    clusterctl_service_distribution: >-
      {{ distribution_unit | clusterctl_unit_fact([{'wrong': distribution_trouble, 'message': distribution_trouble, 'cause': 'trial_image'}])
      | combine({'version': distribution_read.results[0].stdout | default(''), 'endpoint': registry_address, 'warnings': distribution_overridden.findings,
      'certificate_ends': distribution_read.results[1].stdout | default('') | replace('notAfter=', '') | replace(' ', 'T')}) }}

- name: Look at the free space
  ansible.builtin.include_tasks: space.yml
  when: distribution_storage != 's3'
