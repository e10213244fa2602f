---
# A share may hang.
- name: Ask how much space the images have left
  ansible.builtin.command:
    argv: [timeout, --signal=KILL, "5", df, --block-size=1M, --output=avail, "{{ distribution_folder }}"]
  register: distribution_space
  changed_when: false
  failed_when: false
  check_mode: false

- name: Warn of little space
  ansible.builtin.set_fact:
    clusterctl_service_distribution: "{{ clusterctl_service_distribution | clusterctl_with_warnings([distribution_low]) }}"
  vars:
    distribution_low:
      code: disk_space
      message: less than {{ distribution_min_free_mb }} MB are free in {{ distribution_folder }}
      hint: run clusterctl node prune --services distribution
  when: distribution_space.rc == 0 and distribution_space.stdout.split()[-1] | int < distribution_min_free_mb | int
