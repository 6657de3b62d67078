keep_days: 90
port: 8080
metrics_port: "{{ port + 1 }}"
