---
- name: Look where the replica has kept its images, and what is in their folder
  distribution_node:
    op: check
    folder: "{{ distribution_directory if distribution_place is match('/') else '' }}"
  register: distribution_former

- name: Add what speaks against the variables
  ansible.builtin.set_fact:
    clusterctl_problems: "{{ clusterctl_problems + distribution_rules | clusterctl_broken_rules('distribution') }}"
  vars:
    distribution_rules:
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
        wrong: "{{ distribution_former.foreign != '' and distribution_former.place != distribution_place }}"
        message: "{{ distribution_directory }} holds files that are no registry's, such as {{ distribution_former.foreign }}"
        hint: set distribution_directory to an empty or a new folder
      - code: distribution_storage_changed
        wrong: "{{ distribution_former.place not in ['', distribution_place] and not distribution_change_storage | bool }}"
        message: the images are in {{ distribution_former.place }}, and the registry would look for them in {{ distribution_place }}
        hint: copy them there, then repeat the job with -e distribution_change_storage=true
      - code: distribution_users
        wrong: "{{ (distribution_users | list + [distribution_login]) | reject('match', '\\w[\\w.@-]*\\Z') | list | length > 0 }}"
        message: the name of a user of the registry has other characters than letters, digits and . _ @ -
        hint: correct distribution_users or registry_username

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
