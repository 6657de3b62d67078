about: a second factor is asked for in the way that would take a password
config:
  options: {AuthenticationMethods: "publickey,keyboard-interactive"}
  match:
    User alice: {AuthenticationMethods: "publickey,keyboard-interactive:pam"}
resources:
  - package openssh-server
  - directory /etc/ssh/sshd_config.d
  - file /etc/ssh/sshd_config.d/00-suil.conf:
      content: |
        # Written by suil.
        PermitRootLogin prohibit-password
        PasswordAuthentication no
        KbdInteractiveAuthentication yes
        ChallengeResponseAuthentication yes
        AuthenticationMethods publickey,keyboard-interactive
        Match User alice
            AuthenticationMethods publickey,keyboard-interactive:pam
            KbdInteractiveAuthentication yes
  - "line /etc/ssh/sshd_config: ^Include\\s+/etc/ssh/sshd_config\\.d/\\*\\.conf\\s*$"
  - command removal of earlier values from other files of sshd
  - command restart of ssh.socket with the ports of sshd
  - service ssh
  - in_force exceptions in the files of sshd
  - in_force login of root before suil
