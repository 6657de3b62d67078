- hosts: web
  become: yes
  roles:
    - install
    - conf
    - start

- hosts: localhost
  gather_facts: no
  tasks:
    - add_host: name=added groups=web ansible_connection=local

- hosts: localhost:web
  gather_facts: no
  tasks:
    - debug:
        msg: >-
          result of {{ inventory_hostname }} in {{ group_names }}: {{ keep_days | default(7) }} {{ metrics_port | default(0) }}
          {{ tier | default('none') }} {{ public_name | default('none') }} {{ banner | to_json }}
