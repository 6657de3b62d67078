node: {family: redhat, id: fedora, release: 41}
config:
  package tmux: {version: 3.5a-2.fc41, pin: yes}
resources:
  - "line /etc/dnf/versionlock.toml: ^version *="
  - "block /etc/dnf/versionlock.toml: pin of tmux"
  - package tmux
  - in_force pins of packages
