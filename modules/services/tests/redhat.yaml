node: {family: redhat, release: 9}
config:
  units: {firewalld: disabled}
facts:
  - service firewalld: {enabled: yes, running: yes}
resources:
  - service firewalld: {enabled: no, running: no}
  - in_force units that start disabled services
