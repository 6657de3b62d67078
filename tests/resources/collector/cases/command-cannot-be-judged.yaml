resources:
  - {kind: command, name: x, run: "true", unless: no-such-tool --check}
problems: ["its state is unknown | the node reported: `no-such-tool --check` cannot be run"]
