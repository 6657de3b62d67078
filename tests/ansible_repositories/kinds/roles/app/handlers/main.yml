- name: reload units
  systemd: {daemon_reload: true}
- name: restart app
  systemd: {name: app, state: restarted}
- name: count
  shell: echo changed >>{{ app_root }}/changes
  listen: restart app
