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
slices_volplugin_units:
  - clusterctl-volplugin-etcd.service
  - clusterctl-volplugin-apiserver.service
  - clusterctl-volplugin-supervisor.service
  - clusterctl-volplugin.service
slices_with_volplugin: "{{ 'volplugin' in clusterctl_services | default([]) }}"
slices_folders: "{{ (slices_units + slices_volplugin_units) | map('regex_replace', '^(.+)$', '/etc/systemd/system/\\1.d') | list }}"
slices_drop_ins: "{{ slices_units | map('regex_replace', '^(.+)$', '/etc/systemd/system/\\1.d/clusterctl-slice.conf') | list }}"
slices_volplugin_drop_ins: "{{ slices_volplugin_units | map('regex_replace', '^(.+)$', '/etc/systemd/system/\\1.d/clusterctl-slice.conf') | list }}"
slices_drop_in: "{{ lookup('ansible.builtin.file', 'clusterctl-slice.conf', rstrip=false) }}"
slices_files:
  - {path: /etc/systemd/system/clusterctl.slice, content: "{{ lookup('ansible.builtin.template', 'clusterctl.slice.j2') }}"}
  - {path: /etc/systemd/system/workloads.slice, content: "{{ lookup('ansible.builtin.template', 'workloads.slice.j2') }}"}

# Every node of DTR has UCP too.
slices_with_datacenter: "{{ 'ucp' in clusterctl_services | default([]) }}"
slices_home: /usr/local/lib/clusterctl-slices
slices_usual_path: /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
slices_python: "{{ '/usr/bin/python3' if clusterctl_node.has_usual_python | default(true) else clusterctl_hardware.python }}"
# Its name sorts first, so that a PATH of the operator wins.
slices_path_drop_in: /etc/systemd/system/containerd.service.d/00-clusterctl-slice-path.conf
slices_datacenter_files:
  - {path: /etc/systemd/system/datacenter.slice, content: "{{ lookup('ansible.builtin.template', 'datacenter.slice.j2') }}"}
  - {path: "{{ slices_home }}/edit_bundle", content: "{{ lookup('ansible.builtin.file', role_path ~ '/module_utils/slices_bundle.py', rstrip=false) }}"}
  - {path: "{{ slices_home }}/runc", mode: "0755", content: "{{ lookup('ansible.builtin.template', 'runc.j2') }}"}
  - {path: "{{ slices_path_drop_in }}", content: "# Written by clusterctl.\n[Service]\nEnvironment=PATH={{ slices_home }}:{{ slices_usual_path }}\n"}
slices_datacenter_paths:
  - "{{ slices_path_drop_in }}"
  - "{{ slices_home }}"
  - /etc/systemd/system/slices.target.wants/datacenter.slice
  - /etc/systemd/system/datacenter.slice
