- file: {path: "{{ app_root }}/{{ item }}/", state: directory, group: app, mode: "u=rwx,g=rx,o="}
  with_items: [etc, log]
- template: {src: app.conf.j2, dest: "{{ app_config }}", mode: "{{ app_mode }}"}
  notify: [restart app, restart cron]
- copy: src=site dest={{ app_root }} group=app mode=0644
- copy: src=one.sh dest=/usr/local/bin mode=755
- copy: {content: "{{ item.key }}={{ item.value }}\n", dest: "{{ app_root }}/{{ item.key }}.env"}
  with_dict: {a: 1, b: two}
  when: item.value != 1
- file: src={{ app_config }} dest=/etc/app.conf state=link
- file: path={{ app_root }}/log/app.log state=touch owner=ben modification_time=preserve access_time=preserve
- file: path=/etc/motd state=absent
- file: {path: /srv/deep/er/folder, state: directory, owner: ben, group: app, mode: "0750"}
- copy: {dest: /etc/twice.conf, content: "Listen 80\nListen 81\n", force: false}
- block:
    - lineinfile: {path: /etc/twice.conf, regexp: '^Listen ', line: Listen 8080}
    - lineinfile: {path: /etc/login.defs, regexp: '^UMASK\s', line: UMASK 027}
    - lineinfile: {path: /etc/app.env, line: "PORT={{ app_port }}", create: true, mode: "0600"}
    - blockinfile:
        path: /etc/hosts
        block: |
          {% for person in app_people %}
          192.0.2.{{ loop.index }} {{ person.name }}
          {% endfor %}
    - replace: {path: /etc/default/cron, regexp: '^READ_ENV="(\w+)"$', replace: 'READ_ENV=\1'}
    - community.general.ini_file: {path: /etc/app.ini, section: main, option: workers, value: "{{ app_workers }}"}
  when: app_port is defined and app_port > 1024
- ansible.posix.acl: {path: "{{ app_root }}/etc", entity: ben, etype: user, permissions: rx, state: present}
