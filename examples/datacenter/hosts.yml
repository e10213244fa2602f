---
# Three managers with UCP, a registry of three nodes, and a worker with volumes. docs/datacenter.md explains this folder.
all:
  children:
    service-master:
      hosts:
        node1: {ansible_host: 192.0.2.11}
        node2: {ansible_host: 192.0.2.12}
        node3: {ansible_host: 192.0.2.13}
    service-worker:
      hosts:
        node4: {ansible_host: 192.0.2.14, clusterctl_capabilities: [dtr-controller]}
        node5: {ansible_host: 192.0.2.15, clusterctl_capabilities: [dtr-replica]}
        node6: {ansible_host: 192.0.2.16, clusterctl_capabilities: [dtr-replica]}
        node7: {ansible_host: 192.0.2.17}
