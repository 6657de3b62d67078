node: commands
before: serve
# On purpose: the file is not there yet when the wait begins.
beside: command("start", run = "mkdir /srv/c/begun; systemd-run -q sh -c 'sleep 0.3; touch /srv/c/ready'", creates = "/srv/c/begun")
attributes: {name: ready, path: /srv/c/ready, needs: [command start], timeout: 20s}
holds: "[ -e /srv/c/ready ]"
changes:
  path: {to: /srv/late, before: ln -sf c/ready /srv/late && rm -r /srv/c/*, holds: "[ -e /srv/c/ready ]"}
  run: {to: test -e /srv/c/ready, with: {path: null}, before: rm -r /srv/c/*, holds: "[ -e /srv/c/ready ]"}
  url: {to: "http://127.0.0.1:8099/c/ready", with: {run: null}, before: ln -sfn /srv/c /srv/web/c && rm -r /srv/c/*, holds: "[ -e /srv/c/ready ]"}
  status: {to: 404, with: {url: "http://127.0.0.1:8099/none"}, before: rmdir /srv/c/begun, holds: journalctl --sync && has 404 journalctl -u web}
  port: {to: 8099, with: {url: null, status: null}, before: rmdir /srv/c/begun, holds: "has :8099 ss -ltn"}
  timeout: {to: 30s, before: rmdir /srv/c/begun, holds: "has :8099 ss -ltn"}
texts:
  name: {before: rmdir /srv/c/begun, holds: "[ -e /srv/c/ready ]"}
  path: {to: "/srv/c/{text}", before: rmdir /srv/c/begun && ln -s ready "/srv/c/$TEXT", holds: '[ -e "/srv/c/$TEXT" ]'}
  run: it is code for sh
in_the_way: it changes nothing
failure: {before: rmdir /srv/c/begun, with: {path: /srv/c/never, timeout: 1s}}
undo: the command beside it has no `undo`
