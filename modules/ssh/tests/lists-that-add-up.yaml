about: sshd takes such options from all files, so the lines of other files go; a second subsystem is an error, so it goes first
config:
  port: [2222]
  allow_groups: [staff]
  options:
    acceptenv: LANG
    HostKey: /etc/ssh/ssh_host_ed25519_key
    Subsystem: sftp internal-sftp
resources:
  - package openssh-server
  - selinux_port 2222/tcp: {type: ssh_port_t}
  - directory /etc/ssh/sshd_config.d
  - "line /etc/ssh/sshd_config: ^Include\\s+/etc/ssh/sshd_config\\.d/\\*\\.conf\\s*$"
  - command removal of Subsystem sftp from other files of sshd
  - file /etc/ssh/sshd_config.d/00-suil.conf
  - command removal of AcceptEnv, AllowGroups, HostKey, Port from other files of sshd
  - command removal of earlier values from other files of sshd
  - command restart of ssh.socket with the ports of sshd
  - service ssh
  - in_force ports of sshd
  - in_force exceptions in the files of sshd
  - in_force logins that the data allows
  - in_force login of root before suil
