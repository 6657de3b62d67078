about: the plugin comes before its list, also if the data names it
node: {family: redhat, release: 9}
config:
  install: [python3-dnf-plugin-versionlock]
  versions: {nginx: "1.20.1"}
resources:
  - package python3-dnf-plugin-versionlock
  - command hold versions in dnf
  - package nginx
