# Without its mark, suil takes the container for a machine. With `-x`, chrony does not set the clock.
before: |
  install_packages chrony
  sed -i 's/^pool .*/server 127.0.0.9/' /etc/chrony/chrony.conf
  mkdir /etc/systemd/system/chrony.service.d; printf '[Unit]\nConditionCapability=\n' >/etc/systemd/system/chrony.service.d/test.conf
  echo 'DAEMON_OPTS=-x' >/etc/default/chrony; systemctl daemon-reload; systemctl restart chrony
  rm /run/systemd/container
whole: is active systemctl is-active chrony
steps:
  - data: "{modules: [time], time: {client: any, zone: Europe/Dublin}}"
    holds: has 127.0.0.9 chronyc -n sources; lacks ii dpkg -l systemd-timesyncd
  - run: systemctl stop chrony
    says: [start of a time client]
  - data: "{modules: [time], time: {client: chrony, servers: [127.0.0.8]}}"
    holds: has 127.0.0.8 chronyc -n sources
  - data: "{modules: [time], time: {client: chrony}}"
    holds: lacks 127.0.0.8 chronyc -n sources
