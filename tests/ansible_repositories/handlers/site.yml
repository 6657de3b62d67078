- hosts: app
  become: true
  tasks:
    - copy:
        dest: /etc/systemd/system/app.service
        content: |
          [Service]
          ExecStart=/bin/sh -c 'cat /srv/built >/srv/loaded; exec sleep infinity'
    - copy: dest=/srv/source content={{ version }}
      notify: [restart, build]
    - service: name=app state=started
  handlers:
    - name: build
      command: cp /srv/source /srv/built
    - name: restart
      service: name=app state=restarted
