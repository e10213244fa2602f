---
- name: Note on the managers who stands back
  ucarp_move:
    operation: mark
    standing: "{{ ucarp_mark.standing }}"
    answered: "{{ ucarp_mark.answered }}"
  loop: "{{ ucarp_decision.marks }}"
  loop_control: {loop_var: ucarp_mark, label: "{{ ucarp_mark.host }}"}
  delegate_to: "{{ ucarp_mark.host }}"
