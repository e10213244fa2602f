---
- name: Prepare this node for the restored UCP
  when: ucp_removed.removes
  vars:
    ucp_saved_archives: "{{ image_archives | clusterctl_archives(['ucp', 'mke'], ucp_removed.version) }}"
  block:
    - name: Remove containers and volumes
      ucp_node:
        operation: remove_leftovers
        settings: "{{ ucp_settings }}"
        idle: "{{ ucp_removed.idle }}"

    - name: Load images from archives
      clusterctl_send:
        to: clusterctl_images
        files: "{{ ucp_saved_archives }}"
      when: ucp_saved_archives | length > 0

    - name: Pull images from the mirror
      ucp_node:
        operation: images
        settings: "{{ ucp_settings | combine({'version': ucp_removed.version}) }}"
        run_id: "{{ clusterctl_run_id | default('') }}"
      when: ucp_image | length > 0
