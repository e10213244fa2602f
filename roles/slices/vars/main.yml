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
slices_files:
  - {src: clusterctl.slice.j2, dest: /etc/systemd/system/clusterctl.slice}
  - {src: workloads.slice.j2, dest: /etc/systemd/system/workloads.slice}
