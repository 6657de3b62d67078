config: {textfiles: /var/lib/my metrics}
resources:
  - directory /var/lib/my metrics
  - package prometheus-node-exporter
  - in_force addresses of prometheus-node-exporter before suil
  - in_force arguments of node_exporter before suil
  - file /etc/default/prometheus-node-exporter:
      content: |
        # Written by suil.
        ARGS="--web.listen-address=127.0.0.1:9100 \"--collector.textfile.directory=/var/lib/my metrics\""
  - service prometheus-node-exporter
  - in_force arguments of node_exporter
  - in_force text files of node_exporter
