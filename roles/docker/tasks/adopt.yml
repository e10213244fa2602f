---
- name: Note how the engine was found
  docker_adoption:
    op: adopt
    marker: "{{ docker_marker }}"
    marker_text: "{{ docker_own_files[0].content }}"
    proxy_file: "{{ docker_proxy_file }}"
    absent: "{{ docker_absent }}"
