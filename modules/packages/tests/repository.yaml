config:
  install: [tool]
  repositories:
    - {name: tools, uris: ["https://packages.example.com/debian"], suites: [stable], components: [main]}
    - {name: old, uris: ["https://old.example.com"], absent: yes}
resources:
  - repository tools
  - repository old
  - file /etc/apt/preferences.d/suil: {ensure: absent}
  - package tool
  - in_force removal of the repository old
