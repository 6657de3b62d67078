# `suil test greeting` makes the resources from this config and compares them with this list, without a node.
config:
  folder: /srv/example
  names: [world]
resources:
  - directory /srv/example
  - file /srv/example/greeting.txt: {content: "Hello, world!\n"}
