node: {family: redhat, release: 10}
resources:
  - package valkey
  - command save the keys of valkey for its new settings
  - file /etc/valkey/suil.conf
  - unit valkey.service.d/suil.conf
  - service valkey
  - in_force settings of valkey
  - in_force settings that valkey has saved
  - in_force port of valkey
  - in_force addresses of valkey before suil
  - in_force settings in /etc/valkey/valkey.conf
  - health_check valkey
