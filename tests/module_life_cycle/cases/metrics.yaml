before: |
  echo 'get() { curl -s --retry 20 --retry-delay 1 --retry-connrefused "localhost:$1/metrics"; }' >/root/functions
  install_packages prometheus-node-exporter curl
  mkdir -p /srv/metrics /etc/systemd/system/prometheus-node-exporter.service.d; echo 'backup_age 7' >/srv/metrics/backup.prom
  printf '[Service]\nExecStart=\nExecStart=/usr/bin/prometheus-node-exporter\n' >/etc/systemd/system/prometheus-node-exporter.service.d/hand.conf
  systemctl daemon-reload
whole: is 'backup_age 7' cat /srv/metrics/backup.prom
steps:
  - data: "{modules: [metrics], metrics: {textfiles: /srv/metrics}}"
    fails: ["because of /etc/systemd/system/prometheus-node-exporter.service.d/hand.conf:3"]
  - run: rm /etc/systemd/system/prometheus-node-exporter.service.d/hand.conf
    holds: has 'backup_age 7' get 9100; has 127.0.0.1:9100 ss -ltn
  - run: cp -r /srv/metrics '/srv/a "b" $c 5% it'\''s'
    data: |
      modules: [metrics]
      metrics: {textfiles: '/srv/a "b" $c 5% it''s'}
    holds: has 'backup_age 7' get 9100
  - data: "{modules: [metrics], metrics: {listen: '127.0.0.1:9200', without: [meminfo]}}"
    holds: lacks backup_age get 9200; lacks node_memory_MemTotal get 9200; lacks :9100 ss -ltn
