config: {listen: ":9100", collectors: [systemd], without: [nfs, nfs], textfiles: /var/lib/metrics}
resources:
  - directory /var/lib/metrics
  - package prometheus-node-exporter: {recommends: false}
  - in_force arguments of node_exporter before suil
  - file /etc/default/prometheus-node-exporter:
      content: |
        # Written by suil.
        ARGS="--web.listen-address=:9100 --collector.systemd --no-collector.nfs --collector.textfile.directory=/var/lib/metrics"
  - service prometheus-node-exporter: {enabled: true, running: true}
  - in_force arguments of node_exporter
  - in_force text files of node_exporter
