- hosts: all
  become: true
  vars: {app_greeting: "hello {{ inventory_hostname }}"}
  roles:
    - {role: app, app_port: 8081}
