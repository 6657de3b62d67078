app_workers: 2
app_port: 80
app_root: /srv/app
app_config: "{{ app_root }}/etc/app.conf"
app_mode: 0640
app_debug: "no"
app_people: []
