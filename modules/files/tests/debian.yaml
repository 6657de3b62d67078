config:
  folders:
    /srv/app/log: {owner: www-data}
    /srv/app: {}
    /srv/old: {absent: yes}
  files:
    /srv/app/app.conf: {content: "port = 80\n", reload: [nginx]}
    /srv/app/token: {secret: abcdefgh, restart: [nginx]}
    /srv/old/app.conf: {content: of a lower layer, absent: yes}
  links:
    /srv/current: {target: app}
facts:
  - service nginx: {running: yes}
resources:
  - directory /srv/app
  - directory /srv/app/log: {owner: www-data}
  - file /srv/app/app.conf: {content: "port = 80\n"}
  - file /srv/app/token: {mode: "0600"}
  - file /srv/old/app.conf: {ensure: absent}
  - link /srv/current: {target: app}
  - directory /srv/old: {ensure: absent}
  - service nginx
