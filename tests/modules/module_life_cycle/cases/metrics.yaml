before: |
  echo 'get() { curl -s --retry 20 --retry-delay 1 --retry-connrefused "localhost:$1/metrics"; }' >/root/functions
  install_packages prometheus-node-exporter curl
  mkdir -p /srv/metrics /etc/systemd/system/prometheus-node-exporter.service.d; echo 'backup_age 7' >/srv/metrics/backup.prom
  printf '[Service]\nExecStart=\nExecStart=/usr/bin/prometheus-node-exporter\n' >/etc/systemd/system/prometheus-node-exporter.service.d/hand.conf
  systemctl daemon-reload; systemctl restart prometheus-node-exporter; soon has :9100 ss -ltn
whole: is 'backup_age 7' cat /srv/metrics/backup.prom
steps:
  - data: "{modules: [metrics], metrics: {version: {release: 1.8.2, sha256: b4d5bf0b65a1bb0857caf0c58b4649840d41dbb93792c4df1bf8e2cfb6a8e576}}}"
    fails: ["prometheus-node-exporter listens on *:9100", so suil does not change]
  - data: "{modules: [metrics], metrics: {textfiles: /srv/metrics}}"
    fails: ["prometheus-node-exporter listens on *:9100", so suil does not change]
  - run: sed -i 's|^ARGS=.*|ARGS="--log.level=warn --web.config.file=/etc/web.yml --web.listen-address :9100"|' /etc/default/prometheus-node-exporter
    data: "{modules: [metrics], metrics: {listen: ':9100'}}"
    fails: [": --log.level would be dropped", ": --web.config.file would be dropped\nnote: so suil does not change"]
  - run: echo '{}' >/etc/web.yml
    data: "{modules: [metrics], metrics: {listen: '127.0.0.1:9100', textfiles: /srv/metrics, arguments: [--log.level=warn, --web.config.file=/etc/web.yml]}}"
    take_over: prometheus-node-exporter
    fails: ["because of /etc/systemd/system/prometheus-node-exporter.service.d/hand.conf:3"]
  - run: rm /etc/systemd/system/prometheus-node-exporter.service.d/hand.conf
    holds: has 'backup_age 7' get 9100; has 127.0.0.1:9100 ss -ltn; has /etc/web.yml ps -e -o args
  - run: chmod 750 /srv/metrics
    fails: [the user prometheus cannot read /srv/metrics]
    holds: lacks backup_age get 9100; chmod 755 /srv/metrics
  - run: cp -r /srv/metrics '/srv/a "b" $c 5% it'\''s'
    data: |
      modules: [metrics]
      metrics: {textfiles: '/srv/a "b" $c 5% it''s'}
    holds: has 'backup_age 7' get 9100
  # A release that cannot start.
  - run: |
      mkdir -p /srv/release/ne; cd /srv/release; echo junk >ne/node_exporter
      tar --format=ustar --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=755 -cf ne.tar ne/node_exporter
      systemd-run -q -d python3 -m http.server -b 127.0.0.1 8099; get 8099
    data: |
      modules: [metrics]
      metrics: {version: {release: 1.8.2, url: "http://127.0.0.1:8099/ne.tar", sha256: b4d5bf0b65a1bb0857caf0c58b4649840d41dbb93792c4df1bf8e2cfb6a8e576}}
    fails: [node_exporter.service]
    holds: has 'backup_age 7' get 9100; is enabled systemctl is-enabled prometheus-node-exporter
  - data: "{modules: [metrics], metrics: {listen: '127.0.0.1:9200', without: [meminfo]}}"
    holds: lacks backup_age get 9200; lacks node_memory_MemTotal get 9200; lacks :9100 ss -ltn
