motd:
  own_files: [/etc/update-motd.d/10-uname]
