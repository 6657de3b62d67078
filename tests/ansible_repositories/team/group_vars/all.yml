keep_days: 90
port: 8080
metrics_port: "{{ port + 1 }}"
banner: |
  # Welcome to {{ inventory_hostname }}
  ports { {{ port }} }
