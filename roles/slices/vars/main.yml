---
# The role docker moves the engine and its containers, because that restart needs a drain.
slices_units:
  - containerd.service
  - etcd.service
  - clusterctl-ucarp.service
  - clusterctl-ucarp-watchdog.service
  - clusterctl-registry.service
  - clusterctl-registry-vip.service
  - clusterctl-haproxy.service
  - clusterctl-haproxy-agent.service
slices_folders: "{{ slices_units | map('regex_replace', '^(.+)$', '/etc/systemd/system/\\1.d') | list }}"
slices_drop_ins: "{{ slices_folders | map('regex_replace', '$', '/clusterctl-slice.conf') | list }}"
slices_drop_in: "{{ lookup('ansible.builtin.file', 'clusterctl-slice.conf', rstrip=false) }}"
slices_files:
  - {path: /etc/systemd/system/clusterctl.slice, content: "{{ lookup('ansible.builtin.template', 'clusterctl.slice.j2') }}"}
  - {path: /etc/systemd/system/workloads.slice, content: "{{ lookup('ansible.builtin.template', 'workloads.slice.j2') }}"}
