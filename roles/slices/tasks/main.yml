---
# The door compare runs this task in check mode.
- name: Write the slices and move the running services
  slices_node:
    files: "{{ slices_files + dict(slices_drop_ins | product([slices_drop_in])) | dict2items(key_name='path', value_name='content') }}"
    newer_files: >-
      {{ (slices_datacenter_files if slices_with_datacenter else [])
      + dict((slices_volplugin_drop_ins if slices_with_volplugin else []) | product([slices_drop_in])) | dict2items(key_name='path', value_name='content') }}
    absent: "{{ ([] if slices_with_volplugin else slices_volplugin_drop_ins) + ([] if slices_with_datacenter else slices_datacenter_paths) }}"
    unasked: "{{ clusterctl_unasked | default(false) }}"
  register: slices_written
