---
# The baseline of tests/bench/rolling: what an operator would write to change one setting of Docker, a node at a time.
- name: Change the size of the containers' logs
  hosts: all
  serial: 1
  gather_facts: false
  become: true
  vars:
    manager: "{{ groups['service-master'] | reject('eq', inventory_hostname) | first }}"
  tasks:
    - name: Drain the node
      ansible.builtin.command: docker node update --availability drain {{ inventory_hostname }}
      delegate_to: "{{ manager }}"
      changed_when: true

    - name: Wait until its containers have stopped
      ansible.builtin.command: docker ps -q
      register: containers
      until: containers.stdout == ''
      retries: 120
      delay: 1
      changed_when: false

    - name: Write the setting
      ansible.builtin.replace:
        path: /etc/docker/daemon.json
        regexp: '"max-size": "\w+"'
        replace: '"max-size": "{{ size }}"'

    - name: Restart the engine
      ansible.builtin.systemd:
        name: docker
        state: restarted

    - name: Wait until the node is ready
      ansible.builtin.command: docker node ls --filter name={{ inventory_hostname }}
      delegate_to: "{{ manager }}"
      register: listed
      until: "'Ready' in listed.stdout and 'Unreachable' not in listed.stdout"
      retries: 120
      delay: 1
      changed_when: false

    - name: Activate the node
      ansible.builtin.command: docker node update --availability active {{ inventory_hostname }}
      delegate_to: "{{ manager }}"
      changed_when: true
