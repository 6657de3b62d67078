node: {family: redhat, release: 9, ssh_user: root}
config:
  password_login: yes
facts:
  - package openssh-server
  - file /etc/ssh/sshd_config: {content: "UsePAM yes\n"}
  - service sshd: {enabled: yes, running: yes}
resources:
  - package openssh-server
  - directory /etc/ssh/sshd_config.d
  - file /etc/ssh/sshd_config.d/00-suil.conf
  - "line /etc/ssh/sshd_config: ^Include\\s+/etc/ssh/sshd_config\\.d/\\*\\.conf\\s*$"
  - command removal of earlier values from other files of sshd
  - service sshd
  - in_force exceptions in the files of sshd
  - in_force login of root before suil
