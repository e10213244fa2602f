---
# The door compare runs this task in check mode.
- name: Write the slices and move the running services
  slices_node:
    files: "{{ slices_files + dict(slices_drop_ins | product([slices_drop_in])) | dict2items(key_name='path', value_name='content') }}"
    units: "{{ slices_units }}"
  register: slices_written
