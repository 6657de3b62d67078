node: fetch
before: serve && echo one >/srv/web/one && echo two >/srv/web/two
attributes:
  name: /srv/c/f
  url: http://127.0.0.1:8099/one
  sha256: 2c8b08da5ce60398e1f19af0e5dccc744df274b826abe585eaba68c525434806
holds: is one cat /srv/c/f
changes:
  sha256:
    to: 27dd8ed44a83ff94d557f9fd0412ed5a8cbca69ea04922d88c01184a07300a5a
    with: {url: "http://127.0.0.1:8099/two"}
    shown: 27dd8ed44a83
    holds: is two cat /srv/c/f
  owner: {to: anna, holds: is anna stat -c %U /srv/c/f}
  group: {to: devs, holds: is devs stat -c %G /srv/c/f}
  mode: {to: "0604", holds: is 604 stat -c %a /srv/c/f}
  trusted: {to: true, with: {sha256: null}, before: rm /srv/c/f, shown: /two, holds: is two cat /srv/c/f}
  url: {to: "http://127.0.0.1:8099/one", before: rm /srv/c/f, holds: is one cat /srv/c/f}
  ensure: {to: absent, holds: "[ ! -e /srv/c/f ]"}
  headers: they only say how the content arrives
  via: it only says how the content arrives
texts:
  name: {to: "/srv/c/{text}", holds: is one cat "/srv/c/$TEXT"}
  headers:
    to: {X-Token: "{text}"}
    with: {url: "http://127.0.0.1:8098/", sha256: null, trusted: true}
    before: |
      rm -f /srv/c/f
      systemctl is-active -q echo || systemd-run -q -u echo python3 -c '
      from http.server import *
      class Echo(BaseHTTPRequestHandler):
          def do_GET(self):
              self.send_response(200), self.end_headers(), self.wfile.write(self.headers.get("X-Token", "").encode())
      HTTPServer(("127.0.0.1", 8098), Echo).serve_forever()'
      soon curl -sf http://127.0.0.1:8098/
    holds: is "$TEXT" cat /srv/c/f
in_the_way: {path: /srv/c/f}
failure: {with: {url: "http://127.0.0.1:8099/none", sha256: 27dd8ed44a83ff94d557f9fd0412ed5a8cbca69ea04922d88c01184a07300a5a}}
gone: "[ ! -e /srv/c/f ]"
