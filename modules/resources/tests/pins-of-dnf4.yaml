node: {family: redhat, release: 9}
config:
  package tmux: {version: 3.2a-5.el9, pin: yes}
resources:
  - "block /etc/dnf/plugins/versionlock.list: pin of tmux"
  - package tmux
  - in_force pins of packages
