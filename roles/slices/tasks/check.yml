---
- name: Add what speaks against the variables
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + slices_rules | clusterctl_broken_rules('slices') }}"
  vars:
    slices_rules:
      - code: slices_settings
        wrong: >-
          {{ [slices_protected_memory, slices_datacenter_memory, slices_workload_memory]
          | reject('match', '(100%|[0-9]{1,2}%|[0-9]+[MGT])\Z') | list | length > 0 }}
        message: slices_protected_memory, slices_datacenter_memory or slices_workload_memory is no amount of memory
        hint: give a share such as 75%, or a size such as 512M or 4G
      - code: slices_settings
        wrong: "{{ not 1 <= slices_cpu_weight | int <= 10000 }}"
        message: slices_cpu_weight is not between 1 and 10000
        hint: remove it to get the default
