---
- name: A manager has to be there
  ansible.builtin.fail:
    msg: no manager of the cluster can be asked; commission or repair one first
  when: swarm_peer == ''

- name: Another manager has to admit a node that moved
  ansible.builtin.fail:
    msg: >-
      Docker cannot change the address of a manager without another manager that works: give this machine {{ swarm_here.addr }} back,
      at least as a second address, and update it again
  when: swarm_anew and swarm_peer == inventory_hostname

- name: Ask a manager
  ansible.builtin.import_tasks: ask.yml

- name: Note that the swarm is the operator's
  clusterctl_swarm:
    op: inherit
  when: swarm_asked.operators

# `no_log` would hide an error as well, so the next task reports it.
- name: Fetch the join token
  clusterctl_swarm:
    op: token
  delegate_to: "{{ swarm_peer or inventory_hostname }}"
  when: not swarm_asked.known
  register: swarm_invitation
  no_log: true
  failed_when: false
  ignore_unreachable: true

- name: Report why there is no token
  ansible.builtin.fail:
    msg: "{{ swarm_peer }} gave no join token: {{ swarm_invitation.msg | default('no reason is known') }}"
  when: not swarm_asked.known and swarm_invitation.token is not defined

# This is outside the block, whose rescue would leave the swarm although the node still has its vote.
- name: Give up the vote at the old address
  clusterctl_swarm:
    op: demote
    members:
      - {ids: ["{{ swarm_here.node_id }}"]}
    wait: "{{ swarm_wait }}"
  delegate_to: "{{ swarm_peer or inventory_hostname }}"
  when: swarm_anew

- name: Make a member that is listed as down register again
  ansible.builtin.include_tasks: membership/renew_session.yml
  when: swarm_asked.known and not swarm_asked.settled and not ansible_check_mode

- name: Take the place in the cluster
  when: not swarm_asked.settled or swarm_older | length > 0 or swarm_asked.labels_wait or clusterctl_scheduler_labels.new | default(false)
  vars:
    swarm_has_labels: "{{ clusterctl_scheduler_labels is defined or swarm_older | length > 0 or swarm_asked.labels_wait }}"
    swarm_names: "{{ [inventory_hostname, swarm_here.name] if swarm_asked.labels_wait else [] }}"
    swarm_replaced: "{{ [swarm_here.node_id] if swarm_anew else [] }}"
    swarm_older: "{{ (swarm_asked.older + swarm_replaced) | unique | swarm_own(hostvars, inventory_hostname) }}"
  block:
    # As a worker first: a manager that cannot be reached would count in the majority at once.
    - name: Join as a worker
      clusterctl_swarm:
        op: join
        address: "{{ clusterctl_node.address }}"
        data_address: "{{ swarm_data_address }}"
        port: "{{ swarm_port }}"
        managers: "{{ swarm_asked.managers }}"
        token: "{{ swarm_invitation.token }}"
        lives_on: "{{ swarm_asked.cluster_id }}"
        # The node gets no task before it has its labels and guards.
        availability: "{{ 'pause' if (swarm_has_labels or swarm_asked.has_guards) and clusterctl_availability == 'active' else clusterctl_availability }}"
        wait: "{{ swarm_wait }}"
      when: not swarm_asked.known
      register: swarm_joined

    - name: Label the node
      ansible.builtin.import_tasks: label_newcomer.yml
      vars:
        swarm_new_id: "{{ swarm_here.node_id if swarm_asked.known else swarm_joined.node_id }}"
      when: clusterctl_scheduler_labels is defined

    - name: Guard the volumes of other nodes
      ansible.builtin.include_tasks: data/guard_newcomer.yml
      when: swarm_asked.has_guards

    - name: Look for anonymous volumes, whose tasks a new role must not displace
      swarm_storage:
        op: read
      register: swarm_local
      failed_when: false
      when: swarm_asked.known

    - name: Admit the node and give it its role
      clusterctl_swarm:
        op: admit
        node_id: "{{ swarm_here.node_id if swarm_asked.known else swarm_joined.node_id }}"
        older: "{{ swarm_older }}"
        leave_data: "{{ swarm_leave_data }}"
        storage: "{{ hostvars | swarm_storage([inventory_hostname]) }}"
        names: "{{ swarm_names }}"
        name: "{{ swarm_here.name }}"
        address: "{{ clusterctl_node.address }}"
        role: "{{ clusterctl_role }}"
        faults: "{{ 'loses_data_from' | swarm_engine_faults }}"
        availability: "{{ clusterctl_availability }}"
        wait: "{{ swarm_wait }}"
      delegate_to: "{{ swarm_peer or inventory_hostname }}"
      register: swarm_admitted

    - name: Wait until the new manager has the swarm's data itself
      swarm_own_data:
        wait: "{{ swarm_wait }}"
      register: swarm_received
      when: swarm_admitted.promoted | default(false)

    - name: Take the vote from a manager without the data
      clusterctl_swarm:
        op: demote
        members:
          - {ids: ["{{ swarm_admitted.member.id }}"]}
        wait: "{{ swarm_wait }}"
      delegate_to: "{{ swarm_peer or inventory_hostname }}"
      when: swarm_received.fault.message is defined

    - name: Report what the manager lacked
      ansible.builtin.fail:
        msg: "the node cannot be a manager, because {{ swarm_received.fault.message }}; see `journalctl -u docker` there and on the leader"
      when: swarm_received.fault.message is defined

    - name: Take the entry with the old address away
      clusterctl_swarm:
        op: remove
        members:
          - {name: "{{ swarm_here.name }}", addr: "{{ swarm_here.addr }}", ids: ["{{ swarm_here.node_id }}"]}
        wait: "{{ swarm_wait }}"
      delegate_to: "{{ swarm_peer or inventory_hostname }}"
      when: swarm_anew
  rescue:
    - name: Leave what was not joined completely
      clusterctl_swarm:
        op: leave
        wait: "{{ swarm_wait }}"
      when: not swarm_asked.known

    - name: Take the entry of the failed join away
      clusterctl_swarm:
        op: remove
        members:
          - {name: "{{ swarm_here.name }}", ids: ["{{ swarm_joined.node_id | default('none') }}"]}
        wait: "{{ swarm_wait }}"
      delegate_to: "{{ swarm_peer or inventory_hostname }}"
      when: not swarm_asked.known and swarm_joined.node_id | default('') != ''

    - name: Fail with the reason
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result.msg | default('the node could not join') }}"
