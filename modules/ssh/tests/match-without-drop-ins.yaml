about: what follows the block holds for everybody
config:
  drop_in: no
  password_login: yes
  options: {Subsystem: sftp internal-sftp}
  match:
    Group sftponly: {X11Forwarding: "no"}
resources:
  - package openssh-server
  - "line /etc/ssh/sshd_config: ^\\s*Subsystem\\s+sftp\\s": {line: Subsystem sftp internal-sftp}
  - "block /etc/ssh/sshd_config: suil ssh":
      content: |
        PermitRootLogin prohibit-password
        PasswordAuthentication yes
        Match Group sftponly
            X11Forwarding no
        Match all
        PermitRootLogin prohibit-password
        PasswordAuthentication yes
  - service ssh
  - in_force exceptions in the files of sshd
  - in_force login of root before suil
