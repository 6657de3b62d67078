- sh: |
    for p in fleet-app fleet-tool fleet-svc fleet-broken fleet-lib; do rpm -e --noscripts $p >/dev/null 2>&1; done; systemctl disable --now fleet-svc 2>/dev/null; systemctl daemon-reload
    rm -f /etc/yum.repos.d/suil-test.repo; userdel -r suiltest 2>/dev/null; true
- resources:
    - {kind: package, name: fleet-tool, version: "1.0"}
    - {kind: package, name: fleet-app}
    - {kind: package, name: fleet-svc}
    - {kind: service, name: fleet-svc, running: true, enabled: true, restart_on: [file /etc/hosts]}
  plan:
    - install fleet-tool 1.0, fleet-app, fleet-svc
    - enable and start fleet-svc
- resources: [{kind: package, name: fleet-tool, ensure: latest}]
  plan: [install fleet-tool 1.1-1]
- resources: [{kind: package, name: fleet-tool, version: "1.0"}]
  plan: [install fleet-tool 1.0]
- resources: [{kind: package, name: fleet-lib, ensure: absent}]
  plan: [remove fleet-lib]
  fails: fleet-app
- resources: [{kind: package, name: fleet-broken}]
  plan: [install fleet-broken]
  fails: scriptlet
- resources: [{kind: package, name: nosuchpackage}]
  plan: [install nosuchpackage]
  fails: nosuchpackage
- resources: [{kind: repository, name: suil-test, uris: "file:///srv/fleet-repo", trusted: true}]
  plan: [add repository suil-test]
- resources: [{kind: repository, name: suil-test, uris: "file:///srv/nosuch", trusted: true}]
  plan: [change repository suil-test]
  fails: the lists of repository suil-test cannot be fetched
- resources: [{kind: repository, name: suil-test, ensure: absent}]
  plan: [remove repository suil-test]
- sh: rpm -e --noscripts fleet-broken 2>/dev/null
- resources: [{kind: package, name: fleet-svc, ensure: absent}, {kind: package, name: fleet-tool, ensure: absent}, {kind: package, name: fleet-lib, ensure: absent, allow: removals}]
  plan: ["remove fleet-svc, fleet-tool, fleet-lib"]
- resources: [{kind: user, name: suiltest, uid: 4501, groups: [wheel], password: "$6$salt$hash"}]
  plan: [create user suiltest, set the password of suiltest]
- resources: [{kind: user, name: suiltest, ensure: absent, remove_home: true}]
  plan: [remove user suiltest]
