---
registry_vip_etc: /etc/clusterctl-registry-vip
# This file holds 1 while the node stands aside, also across a reboot.
registry_vip_aside: /var/lib/clusterctl-node/registry-vip-aside
registry_vip_health: >-
  {{ distribution_port | default(5000) ~ '/' if registry_provider | default('') == 'distribution' else dtr_https_port | default(443) ~ '/_ping' }}
registry_vip_layer: "https://127.0.0.1:{{ distribution_port | default(5000) }}{{ inventory_hostname | clusterctl_trial_layer }}"
registry_vip_id: "{{ registry_vip_router_id | int or registry_vip.split('.')[-1] | int or 255 }}"
registry_vip_files:
  - {path: "{{ registry_vip_etc }}/keepalived.conf", content: "{{ lookup('ansible.builtin.template', 'keepalived.conf.j2') }}", mode: "0600"}
  - {path: /etc/systemd/system/clusterctl-registry-vip.service, content: "{{ lookup('ansible.builtin.template', 'clusterctl-registry-vip.service.j2') }}"}
registry_vip_nodes: "{{ groups.all | map('extract', hostvars, 'ansible_host') | select('defined') | list }}"
