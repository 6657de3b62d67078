about: options for some stand last
config:
  password_login: yes
  options: {X11Forwarding: "yes"}
  match:
    Group sftponly: {X11Forwarding: "no", AllowTcpForwarding: "no"}
    User backup: {PermitTTY: "no"}
resources:
  - package openssh-server
  - directory /etc/ssh/sshd_config.d
  - file /etc/ssh/sshd_config.d/00-suil.conf:
      content: |
        # Written by suil.
        PermitRootLogin prohibit-password
        PasswordAuthentication yes
        X11Forwarding yes
        Match Group sftponly
            AllowTcpForwarding no
            X11Forwarding no
        Match User backup
            PermitTTY no
  - "line /etc/ssh/sshd_config: ^Include\\s+/etc/ssh/sshd_config\\.d/\\*\\.conf\\s*$"
  - command removal of earlier values from other files of sshd
  - command restart of ssh.socket with the ports of sshd
  - service ssh
  - in_force exceptions in the files of sshd
  - in_force login of root before suil
