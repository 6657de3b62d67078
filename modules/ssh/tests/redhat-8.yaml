about: sshd of this release reads no drop-ins; what suil sets stands above the first Match, and the block stays
node: {family: redhat, release: 8, ssh_user: deploy}
config:
  drop_in: no
  port: [2222, 2022]
facts:
  - package openssh-server
  - file /etc/ssh/sshd_config: {content: "#Port 22\nUsePAM yes\nMatch User x\nPasswordAuthentication yes\n"}
  - service sshd: {enabled: yes, running: yes}
resources:
  - package openssh-server
  - selinux_port 2222/tcp: {type: ssh_port_t}
  - selinux_port 2022/tcp: {type: ssh_port_t}
  - "block /etc/ssh/sshd_config: suil ssh":
      content: |
        Port 2222
        Port 2022
        PermitRootLogin prohibit-password
        PasswordAuthentication no
        KbdInteractiveAuthentication no
        ChallengeResponseAuthentication no
  - command removal of Port from other files of sshd
  - service sshd
  - in_force ports of sshd
  - in_force exceptions in the files of sshd
  - in_force login of root before suil
operations:
  - set a block in /etc/ssh/sshd_config
  - run removal of Port from other files of sshd
  - reload sshd
