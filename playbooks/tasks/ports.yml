---
# Tries the ports that the roles list in meta/ports.yml. The first target acts for the peer, which stands for the nodes outside the run.
- name: Try the ports between the nodes
  ignore_unreachable: true
  vars:
    clusterctl_senders: "{{ ansible_play_hosts | clusterctl_port_senders(clusterctl_managers) }}"
    clusterctl_outsider: "{{ clusterctl_peer | default('') if clusterctl_peer | default('') not in ansible_play_hosts_all else '' }}"
    clusterctl_peer_result: "{{ hostvars[ansible_play_hosts[0]].clusterctl_ports_of_peer | default({}) }}"
  block:
    - name: Listen for probes
      clusterctl_ports:
        listen: "{{ hostvars[inventory_hostname] | clusterctl_ports }}"
        seconds: "{{ 120 + ansible_play_hosts | length }}"
      register: clusterctl_ports_opened

    - name: Listen and send probes on the peer
      clusterctl_ports:
        listen: "{{ hostvars[clusterctl_outsider] | clusterctl_ports }}"
        seconds: "{{ 120 + ansible_play_hosts | length }}"
        send: "{{ hostvars | clusterctl_probes(clusterctl_outsider, ansible_play_hosts) }}"
      delegate_to: "{{ clusterctl_outsider or inventory_hostname }}"
      when: inventory_hostname == ansible_play_hosts[0] and clusterctl_outsider != '' and clusterctl_ports_opened.listener is defined
      register: clusterctl_ports_of_peer

    - name: Send probes
      clusterctl_ports:
        send: "{{ hostvars | clusterctl_probes(inventory_hostname, ansible_play_hosts, clusterctl_outsider) }}"
      when: inventory_hostname in clusterctl_senders and clusterctl_ports_opened.listener is defined
      register: clusterctl_ports_sent

    - name: Collect the probes
      clusterctl_ports:
        collect: "{{ clusterctl_ports_opened.listener }}"
        expect: "{{ hostvars | clusterctl_expected_probes(clusterctl_ports_opened.listener, clusterctl_others, clusterctl_peer_result) }}"
      vars:
        clusterctl_others: "{{ (clusterctl_senders + [clusterctl_outsider]) | select | reject('eq', inventory_hostname) | list }}"
      when: clusterctl_ports_opened.listener is defined
      register: clusterctl_ports_heard

    - name: Collect the probes on the peer
      clusterctl_ports:
        collect: "{{ clusterctl_ports_of_peer.listener }}"
        expect: "{{ hostvars | clusterctl_expected_probes(clusterctl_ports_of_peer.listener, clusterctl_senders, {}) }}"
      delegate_to: "{{ clusterctl_outsider or inventory_hostname }}"
      when: clusterctl_ports_of_peer.listener is defined
      register: clusterctl_ports_heard_by_peer

    - name: Keep the closed ports
      ansible.builtin.set_fact:
        clusterctl_problems: "{{ clusterctl_problems | default([]) + clusterctl_closed.problems }}"
        clusterctl_warnings: "{{ clusterctl_warnings | default([]) + clusterctl_closed.warnings }}"
      vars:
        clusterctl_closed: "{{ hostvars[inventory_hostname] | clusterctl_port_findings(inventory_hostname, clusterctl_missed_by_peer) }}"
        clusterctl_missed_by_peer: >-
          {{ hostvars[ansible_play_hosts[0]].clusterctl_ports_heard_by_peer.missing | default([]) | selectattr('sender', 'eq', inventory_hostname) | list }}
      when: (clusterctl_ports_heard.missing | default([]) + clusterctl_missed_by_peer) | length > 0
