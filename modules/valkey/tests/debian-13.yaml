node: {family: debian, release: 13}
resources:
  - package valkey-server
  - command save the keys of valkey-server for its new settings
  - file /etc/valkey/suil.conf
  - unit valkey-server.service.d/suil.conf
  - service valkey-server
  - in_force settings of valkey
  - in_force settings that valkey has saved
  - in_force port of valkey
  - in_force addresses of valkey-server before suil
  - in_force settings in /etc/valkey/valkey.conf
  - health_check valkey
