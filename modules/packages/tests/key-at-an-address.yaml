config:
  repositories:
    - name: example
      uris: [https://apt.example.com/debian]
      suites: [bookworm]
      components: [main]
      key: https://apt.example.com/key.asc
      fingerprint: D425 A81A CDF8 023E 9204  44CE 8292 AEF2 5E92 24E2
resources:
  - repository example
  - file /etc/apt/preferences.d/suil: {ensure: absent}
  - in_force key of the repository example
operations: [add repository example]
