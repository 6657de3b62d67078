config:
  folder: /srv/status
  title: Hosts
  hosts: [web-01 has 192.0.2.11]
  notes: [{name: a, text: b}]
  token: secret
resources:
  - directory /srv/status
  - file /srv/status/status.txt:
      content: |
        Hosts

        - web-01 has 192.0.2.11

        a: b
  - file /srv/status/token: {mode: "0600"}
  - command checksum of the status page
facts:
  - directory /srv
operations:
  - make directory /srv/status
  - write /srv/status/status.txt
  - write /srv/status/token
  - run checksum of the status page
