config:
  parameters:
    net.ipv4.ip_forward: 1
    net.ipv4.tcp_rmem: 4096 131072 6291456
resources:
  - sysctl net.ipv4.ip_forward: {value: "1"}
  - sysctl net.ipv4.tcp_rmem
