---
# The job keeps the report also if the installation has broken off.
- name: Patch and report
  block:
    - name: Install the operating system's updates
      base_patch:
        op: install
        family: "{{ clusterctl_node.family }}"
        held: "{{ base_held_packages }}"
        versioned: "{{ base_versioned }}"
        chosen: "{{ base_chosen_packages }}"
        excluded: "{{ base_patch_exclude }}"
        services: "{{ base_patched_services }}"
        failed: "{{ clusterctl_failed_packages | default(omit) }}"
        remove_old_kernels: "{{ clusterctl_remove_old_kernels | default(false) }}"
        lock_wait: "{{ base_lock_wait }}"
      register: base_patched
  always:
    - name: Report
      ansible.builtin.set_fact:
        clusterctl_report: "{{ base_patched.report }}"
      when: base_patched.report is defined
