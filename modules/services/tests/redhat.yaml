node: {family: redhat, release: 9}
config:
  units: {firewalld: disabled}
  health_checks: {api: {url: "http://127.0.0.1:8000/health"}, mail: {port: 25}, socket: {path: /run/app.sock}}
facts:
  - service firewalld: {enabled: yes, running: yes}
resources:
  - service firewalld: {enabled: no, running: no}
  - in_force units that start disabled services
  - health_check api: {url: "http://127.0.0.1:8000/health"}
  - health_check mail
  - health_check socket
