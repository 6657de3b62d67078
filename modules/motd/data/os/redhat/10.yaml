motd:
  own_files: [/etc/motd.d/cockpit, /etc/motd.d/insights-client]
