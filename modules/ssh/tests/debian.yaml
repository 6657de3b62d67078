about: a drop-in beside what the distribution has; the user that suil logs in as stays on the list
node: {family: debian, release: 12, ssh_user: deploy}
config:
  root_login: "no"
  allow_users: [alice]
  options: {X11Forwarding: "no"}
facts:
  - package openssh-server
  - file /etc/ssh/sshd_config: {content: "Include /etc/ssh/sshd_config.d/*.conf\nUsePAM yes\n"}
  - service ssh: {enabled: yes, running: yes}
resources:
  - package openssh-server
  - directory /etc/ssh/sshd_config.d
  - file /etc/ssh/sshd_config.d/00-suil.conf:
      mode: "0600"
      content: |
        # Written by suil.
        PermitRootLogin no
        PasswordAuthentication no
        KbdInteractiveAuthentication no
        ChallengeResponseAuthentication no
        AllowUsers alice deploy
        X11Forwarding no
  - "line /etc/ssh/sshd_config: ^Include\\s+/etc/ssh/sshd_config\\.d/\\*\\.conf\\s*$"
  - command removal of AllowUsers from other files of sshd
  - command removal of earlier values from other files of sshd
  - command restart of ssh.socket with the ports of sshd
  - service ssh: {enabled: true, running: true}
  - in_force exceptions in the files of sshd
  - in_force logins that the data allows
operations:
  - make directory /etc/ssh/sshd_config.d
  - write /etc/ssh/sshd_config.d/00-suil.conf
  - run removal of AllowUsers from other files of sshd
  - run removal of earlier values from other files of sshd
  - run restart of ssh.socket with the ports of sshd
  - reload ssh
