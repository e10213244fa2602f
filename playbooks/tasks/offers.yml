---
# Read-only: do the node's repositories have the version of an upgrade? It asks as the job's check does.
- name: Look for the package that gives the service its version
  when: clusterctl_versioned | length > 0
  vars:
    clusterctl_edition: >-
      {{ 'archive' if lookup('vars', clusterctl_upgrade.service ~ '_archive', default='')
      else lookup('vars', clusterctl_upgrade.service ~ '_edition', default='') }}
    clusterctl_versioned: "{{ clusterctl_node.family | clusterctl_version_package(clusterctl_upgrade.service, edition=clusterctl_edition) }}"
    clusterctl_own_source: >-
      {{ lookup('vars', clusterctl_upgrade.service ~ '_repository', default='') or lookup('vars', clusterctl_upgrade.service ~ '_packages_dir', default='') }}
  block:
    # A source that the node does not have yet shows its versions only in the job.
    - name: Ask whether the node knows the operator's source of packages
      ansible.builtin.include_role:
        name: "{{ clusterctl_upgrade.service }}"
        tasks_from: repository
        apply: {check_mode: true, ignore_errors: true}
      when: clusterctl_own_source | default('', true) | length > 0

    - name: Look for the version
      clusterctl_packages:
        state: offered
        names: ["{{ clusterctl_versioned }}={{ clusterctl_upgrade.version }}"]
        family: "{{ clusterctl_node.family }}"
      register: clusterctl_sought
      failed_when: false
      when: clusterctl_source is not changed and clusterctl_source is not failed
      vars:
        clusterctl_source: "{{ lookup('vars', clusterctl_upgrade.service ~ '_source', default={'changed': false}) }}"

    - name: Report what is on offer instead
      ansible.builtin.set_fact:
        clusterctl_offers:
          lacks: "{{ clusterctl_sought.missing | length > 0 }}"
          versions: "{{ clusterctl_sought.missing | map(attribute='offered') | flatten | map('regex_replace', '^[0-9]+:', '') | list }}"
      when: clusterctl_sought.missing is defined
