node: {family: redhat, release: 9}
config: {version: {release: 1.8.2, sha256: 1b31c24c216a1e63aac821dbf5e4622a0216f0003ab1d3bdc211b1915446633a}}
resources:
  - package tar
  - in_force addresses of node_exporter before suil
  - in_force arguments of node_exporter before suil
  - user node_exporter
  - archive /opt/node_exporter:
      url: https://github.com/prometheus/node_exporter/releases/download/v1.8.2/node_exporter-1.8.2.linux-amd64.tar.gz
  - unit node_exporter.service
  - service node_exporter
  - in_force arguments of node_exporter
