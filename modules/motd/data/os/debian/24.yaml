motd:
  own_files: [/etc/update-motd.d/00-header, /etc/update-motd.d/10-help-text, /etc/update-motd.d/50-motd-news]
