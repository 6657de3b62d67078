config:
  units: {rsync: enabled, nginx: disabled, apt-daily.timer: masked}
facts:
  - service rsync: {enabled: no, running: no}
  - service nginx: {enabled: no, running: no}
  - service apt-daily.timer: {enabled: yes, running: yes}
resources:
  - service rsync: {enabled: yes, running: yes}
  - service nginx: {enabled: no, running: no}
  - service apt-daily.timer: {masked: yes, running: no}
  - in_force units that start disabled services
  - in_force daemons of init scripts
