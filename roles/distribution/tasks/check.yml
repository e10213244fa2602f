---
- name: Read where the replica has kept its images
  ansible.builtin.slurp:
    src: "{{ distribution_etc }}/place"
  register: distribution_former_place
  failed_when: false

- name: Look for a registry's data in the folder for the images
  ansible.builtin.stat:
    path: "{{ distribution_directory }}/docker/registry"
  register: distribution_data
  failed_when: false

- name: Look for other files there
  ansible.builtin.command:
    argv: [find, "{{ distribution_directory }}/", -mindepth, "1", -maxdepth, "1", "!", -name, lost+found, "!", -name, .snapshot, -print, -quit]
  register: distribution_foreign
  changed_when: false
  failed_when: false
  check_mode: false
  when: distribution_place is match('/') and not distribution_data.stat.exists | default(false)

- name: Add what speaks against the variables
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + [{'service': 'distribution', 'code': item.code, 'message': item.message, 'hint': item.hint}] }}"
  loop:
    - code: os_unsupported
      wrong: "{{ clusterctl_node.family == 'RedHat' }}"
      message: the RHEL family has no package of the registry
      hint: put the registry on nodes with Debian or Ubuntu
    - code: distribution_storage
      wrong: "{{ distribution_storage not in ['local', 'nfs', 's3'] }}"
      message: this registry cannot keep its images in {{ distribution_storage }}
      hint: set dtr_storage to local, nfs or s3
    - code: distribution_storage
      wrong: "{{ distribution_storage == 's3' and not distribution_s3.bucket | default('') }}"
      message: dtr_storage is s3, but dtr_storage_settings names no bucket
      hint: give bucket, accesskey and secretkey, and regionendpoint unless it is Amazon's
    - code: distribution_storage
      wrong: "{{ distribution_directory is not match('(/[\\w.+-]+)+\\Z') }}"
      message: distribution_directory is no plain absolute path
      hint: use only letters, digits and . _ + - between the slashes
    - code: distribution_storage
      wrong: "{{ distribution_share != '' and distribution_share is not match('nfs://[\\w.:\\[\\]-]+(/[\\w.+-]*)+\\Z') }}"
      message: dtr_nfs_url is no address of a share
      hint: write it like nfs://10.0.0.9/export/images
    - code: distribution_storage
      wrong: "{{ distribution_foreign.stdout | default('') != '' and distribution_was != distribution_place }}"
      message: "{{ distribution_directory }} holds files that are no registry's, such as {{ distribution_foreign.stdout | default('') | basename }}"
      hint: set distribution_directory to an empty or a new folder
    - code: distribution_storage_changed
      wrong: "{{ distribution_was not in ['', distribution_place] and not distribution_change_storage | bool }}"
      message: the images are in {{ distribution_was }}, and the registry would look for them in {{ distribution_place }}
      hint: copy them there, then repeat the job with -e distribution_change_storage=true
    - code: distribution_users
      wrong: "{{ (distribution_users | list + [distribution_login]) | reject('match', '\\w[\\w.@-]*\\Z') | list | length > 0 }}"
      message: the name of a user of the registry has other characters than letters, digits and . _ @ -
      hint: correct distribution_users or registry_username
  loop_control: {label: "{{ item.code }}"}
  when: item.wrong | bool is true
  vars:
    distribution_was: "{{ distribution_former_place.content | default('') | b64decode | trim }}"

- name: Look who listens on the ports
  clusterctl_listeners:
    service: distribution
    unit: clusterctl-registry.service
    ports: "{{ {distribution_port | string: 'distribution_port'} }}"
  register: distribution_sockets

- name: Add the ports that are taken
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + distribution_sockets.problems }}"
  when: distribution_sockets.problems | length > 0
