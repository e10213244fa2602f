---
# Runs the door `verify` of the selected services.
- name: Verify the selected services
  vars:
    clusterctl_verified: "{{ clusterctl_services | clusterctl_select(clusterctl_only_services | default([])) }}"
    clusterctl_verified_first: "{{ clusterctl_verified | clusterctl_needed_by_tasks if clusterctl_awaited is defined else [] }}"
  block:
    - name: Bring back the services that wait
      ansible.builtin.include_tasks: activate_early.yml
      when: clusterctl_awaited is defined

    - name: Verify
      ansible.builtin.import_tasks: verify_doors.yml
      vars:
        clusterctl_looked_at: "{{ clusterctl_verified | reject('in', clusterctl_verified_first) | list }}"
