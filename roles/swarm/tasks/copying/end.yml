---
# Ends the move `swarm_record` from whichever phase the swarm has recorded (module_utils/swarm/data/move_record.py). Either node may be dead.
- name: Ask which old tasks may still be stopping
  swarm_move:
    op: list_rejected
    move: "{{ swarm_record }}"
  delegate_to: "{{ swarm_through }}"
  register: swarm_rejected

- name: Wait until they have ended
  swarm_move:
    op: await_end
    move: "{{ swarm_record }}"
    tasks: "{{ swarm_rejected.tasks }}"
    wait: "{{ swarm_drain_wait }}"
  delegate_to: "{{ swarm_record.source.name or inventory_hostname }}"
  register: swarm_old_ended
  when: swarm_rejected.tasks | default([]) | length > 0

- name: Wait until the services run on the true copy
  swarm_move:
    op: start
    move: "{{ swarm_record }}"
    tasks: "{{ swarm_old_ended.tasks | default([]) }}"
    wait: "{{ swarm_drain_wait }}"
  delegate_to: "{{ swarm_through }}"
  register: swarm_started

- name: Go back, unless something has written to the copy
  when: swarm_started.move.phase | default('') == 'committed'
  block:
    - name: Look for changes of the copy
      swarm_move:
        op: compare
        move: "{{ swarm_record }}"
      delegate_to: "{{ swarm_record.target.name or inventory_hostname }}"
      register: swarm_compared

    - name: Stop the tasks that do not start
      swarm_move:
        op: halt
        move: "{{ swarm_record }}"
        wait: "{{ swarm_drain_wait }}"
        unless: "{{ swarm_compared.problem or ('it was written' if swarm_compared.written else '') }}"
      delegate_to: "{{ swarm_through }}"
      register: swarm_halted

    - name: Look again, now that nothing runs
      swarm_move:
        op: compare
        move: "{{ swarm_record }}"
        unless: "{{ swarm_halted.problem }}"
      delegate_to: "{{ swarm_record.target.name or inventory_hostname }}"
      register: swarm_compared_again

    - name: Decide which copy counts
      swarm_move:
        op: start
        move: "{{ swarm_record }}"
        wait: "{{ swarm_drain_wait }}"
        verdict: "{{ [swarm_compared, swarm_compared_again] | swarm_move_verdict }}"
      delegate_to: "{{ swarm_through }}"
      register: swarm_decided

- name: Tidy up
  vars:
    swarm_outcome: "{{ swarm_started if swarm_decided.skipped | default(false) else swarm_decided }}"
    # Without the manager's answer, the nodes only end the copy and the trust.
    swarm_known: "{{ swarm_outcome.move | default(swarm_record | combine({'phase': 'committed'})) }}"
    swarm_failure: >-
      {{ swarm_outcome | swarm_move_failure(swarm_record, [swarm_step.problem | default(''), swarm_started.trouble | default(''), swarm_ended.problem]) }}
    # The source comes back, and the services run on the copy that counts.
    swarm_harmless: >-
      {{ swarm_move_returns and swarm_known.phase != 'committed' and swarm_outcome.trouble | default('') == '' and swarm_ended.problem == '' }}
  block:
    - name: End the copy, and remove it if it does not count
      swarm_move:
        op: close_target
        move: "{{ swarm_known }}"
      delegate_to: "{{ swarm_record.target.name or inventory_hostname }}"
      register: swarm_target_closed

    - name: Withdraw the key, and rename the old copy
      swarm_move:
        op: close_source
        move: "{{ swarm_known }}"
      delegate_to: "{{ swarm_record.source.name or inventory_hostname }}"
      register: swarm_source_closed

    - name: Delete the seeds that the old copy replaces
      swarm_move:
        op: drop_seed
        move: "{{ swarm_known }}"
      loop: "{{ swarm_known | swarm_stale_seed_hosts }}"
      loop_control: {loop_var: swarm_seed_host}
      delegate_to: "{{ swarm_seed_host }}"
      register: swarm_dropped

    - name: Give the services their own definitions back
      swarm_move:
        op: end
        move: "{{ swarm_record }}"
        unless: "{{ swarm_outcome.problem }}"
        problems: {source: "{{ swarm_source_closed.problem }}", target: "{{ swarm_target_closed.problem }}"}
      delegate_to: "{{ swarm_through }}"
      register: swarm_ended

    - name: Report the move
      ansible.builtin.set_fact:
        clusterctl_report:
          v: 1
          downtimes: "{{ clusterctl_report.downtimes | default([]) + swarm_ended.downtimes | default([]) if swarm_move_returns else [] }}"
          warnings: >-
            {{ clusterctl_report.warnings | default([]) + swarm_ended.notices | default([])
            + swarm_source_closed.notices | default([]) + swarm_target_closed.notices | default([])
            + swarm_dropped.results | default([]) | swarm_kept_seeds(swarm_record)
            + (swarm_failure if swarm_harmless and swarm_step is defined and swarm_known.phase == 'undone' else '') | swarm_not_moved }}
        swarm_lost_target: "{{ swarm_harmless and swarm_known.phase == 'undone' and swarm_target_closed.problem != '' }}"

    # The failure of an earlier run matters only while it is still open which copy counts.
    - name: Give up
      ansible.builtin.fail:
        msg: "{{ swarm_failure }}"
      when: swarm_failure != '' and not swarm_harmless and (swarm_step is defined or swarm_known.phase == 'committed' or swarm_ended.problem != '')
