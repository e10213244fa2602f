---
- name: Write for a while, and go on if that is cut off
  scribe_write:
    name: "{{ scribe_name }}"
    rounds: "{{ scribe_rounds }}"
  failed_when: false

- name: Write once more
  scribe_write:
    name: "{{ scribe_name }}"
    rounds: 1
