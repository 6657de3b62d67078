node: {name: web-01.example.com, role: web}
config:
  text: |
    Handle with care.
  contact: operations@example.com
  own_lines: no
  own_files: [/etc/update-motd.d/10-uname]
facts:
  - file /etc/update-motd.d/10-uname
resources:
  - file /etc/motd:
      content: |
        web-01.example.com (web)
        Handle with care.
        Ask operations@example.com.
  - file /etc/update-motd.d/10-uname: {ensure: absent}
operations: [write /etc/motd, remove /etc/update-motd.d/10-uname]
