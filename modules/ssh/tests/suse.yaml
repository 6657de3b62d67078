about: the configuration may be only in /usr/etc, so no line is added to a missing file
node: {family: suse, release: 15}
config: {}
resources:
  - package openssh
  - directory /etc/ssh/sshd_config.d
  - file /etc/ssh/sshd_config.d/00-suil.conf
  - command Include line of sshd_config
  - command removal of earlier values from other files of sshd
  - service sshd: {enabled: true, running: true}
  - in_force exceptions in the files of sshd
  - in_force login of root before suil
