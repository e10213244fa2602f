---
# The first host of the play leads, and reaches the others as delegates. It sets `swarm_volume_notices`.
- name: Check, list or remove backups and old copies
  ansible.builtin.include_tasks: backup/tidy.yml
  when: clusterctl_volume_step is defined

- name: Back up the volumes
  when: clusterctl_volume_step is not defined
  vars:
    swarm_acts: "{{ inventory_hostname == ansible_play_hosts_all[0] }}"
    swarm_choice: "{{ hostvars[ansible_play_hosts_all[0]].swarm_backup_chosen }}"
    swarm_own_groups: "{{ swarm_choice.groups | default([]) | selectattr('host', 'eq', inventory_hostname) | list }}"
    swarm_previews: "{{ clusterctl_volume_preview | default(false) | bool }}"
  block:
    - name: Describe the volumes
      swarm_guards:
        op: survey
      register: swarm_guarded
      failed_when: false
      ignore_unreachable: true

    - name: Choose the volumes
      swarm_volume_backup:
        op: choose
        storage: "{{ hostvars | swarm_volumes(ansible_play_hosts, ['swarm_guarded']) }}"
        hosts: "{{ hostvars | swarm_hosts_by_id(ansible_play_hosts, 'swarm_guarded') }}"
        services: "{{ clusterctl_workloads | default([]) }}"
        not_due: "{{ clusterctl_not_due | default([]) }}"
      delegate_to: "{{ swarm_guard_asked }}"
      register: swarm_backup_chosen
      when: swarm_acts

    - name: Measure them
      swarm_volume_backup:
        op: preview
        groups: "{{ swarm_own_groups }}"
      register: swarm_previewed
      failed_when: false
      ignore_unreachable: true
      when: swarm_previews and swarm_own_groups | length > 0

    - name: Say what a backup would take
      ansible.builtin.set_fact:
        swarm_volume_notices: "{{ hostvars | swarm_backup_preview(ansible_play_hosts, swarm_choice) }}"
      when: swarm_acts and swarm_previews

    - name: Store them
      when: swarm_acts and not swarm_previews
      block:
        - name: Open the repository
          swarm_volume_backup:
            op: open
            store: "{{ clusterctl_volume_dir }}"

        - name: Save and read back the volumes of each service
          swarm_volume_backup:
            op: save
            store: "{{ clusterctl_volume_dir }}"
            group: "{{ swarm_group }}"
          loop: "{{ swarm_choice.groups }}"
          loop_control: {loop_var: swarm_group, label: "{{ swarm_group.services | join(', ') }}"}
          delegate_to: "{{ swarm_group.host }}"

        - name: Let old backups expire
          swarm_volume_backup:
            op: close
            store: "{{ clusterctl_volume_dir }}"
            choice: "{{ swarm_choice }}"
          register: swarm_closed

        - name: Keep what there is to tell
          ansible.builtin.set_fact:
            swarm_volume_notices: "{{ swarm_closed.notices }}"

    - name: Report
      ansible.builtin.set_fact:
        clusterctl_report: {v: 1, warnings: "{{ swarm_volume_notices }}"}
      when: swarm_acts
