about: a common name becomes the one this release uses; two layers that want one package want it once
config:
  install: [curl, dnsutils, curl]
  remove: [telnetd]
  versions: {fleet-tool: "1.0"}
  names: {dnsutils: bind9-dnsutils}
facts:
  - package curl
  - package telnetd
resources:
  - file /etc/apt/preferences.d/suil: {content: "Package: fleet-tool\nPin: version 1.0\nPin-Priority: 1000\n"}
  - package fleet-tool: {version: "1.0"}
  - package curl
  - package bind9-dnsutils
  - package telnetd: {ensure: absent}
  - in_force versions that apt keeps
