node: {family: arch, release: rolling}
config: {}
facts:
  - package openssh
  - file /etc/ssh/sshd_config: {content: "Subsystem sftp internal-sftp\n"}
  - service sshd: {enabled: yes, running: yes}
resources:
  - package openssh
  - directory /etc/ssh/sshd_config.d
  - file /etc/ssh/sshd_config.d/00-suil.conf
  - "line /etc/ssh/sshd_config: ^Include\\s+/etc/ssh/sshd_config\\.d/\\*\\.conf\\s*$"
  - command removal of earlier values from other files of sshd
  - service sshd: {enabled: true, running: true}
  - in_force exceptions in the files of sshd
  - in_force login of root before suil
