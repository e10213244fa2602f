---
- name: List the images on the node's own disk
  ansible.builtin.command:
    argv: [find, /var/lib/clusterctl-registry/docker/registry/v2/repositories,
           "(", -name, _layers, -o, -name, _uploads, -o, -path, "*/_manifests/revisions", -o, -path, "*/repositories/clusterctl/verify-*", ")", -prune,
           -o, -path, "*/_manifests/tags/*", -prune, -printf, "%P\\n"]
  register: distribution_tags
  changed_when: false
  failed_when: false
  check_mode: false
  when: distribution_owns_images | bool is true

- name: Report what a cleanup at the level images would delete
  ansible.builtin.set_fact:
    clusterctl_warnings: >-
      {{ clusterctl_warnings | default([]) + [{'service': 'distribution', 'code': 'stored_images', 'message': distribution_listed, 'hint': ''}] }}
  vars:
    distribution_images: "{{ distribution_tags.stdout_lines | map('replace', '/_manifests/tags/', ':') | sort }}"
    distribution_listed: >-
      {{ distribution_images | length }} {{ 'image' if distribution_images | length == 1 else 'images' }} of the registry
      ({{ distribution_images[:20] | join(', ') }}{{ ' and %d more' % (distribution_images | length - 20) if distribution_images[20:] else '' }})
  when: distribution_tags.stdout | default('') != ''
