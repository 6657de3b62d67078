node: fetch
before: |
  serve
  for name in one two; do
    mkdir -p /srv/$name/top && echo $name | tee /srv/$name/top/a >/srv/$name/top/b
    tar --format=ustar --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=644 -cf /srv/web/$name.tar -C /srv/$name top/a top/b
  done
attributes: {name: /srv/c/a, source: /srv/web/one.tar, sha256: 73138fb4d39d285c0762a5db03898810f8a3db48eff5c2f79958eaebc131aa5c}
holds: is one cat /srv/c/a/top/a
changes:
  source: {to: /srv/web/two.tar, with: {sha256: 943a00a71046bcf8c8d833765a04caafd26cd6612afd88e37bfcb3227f1f2b03}, holds: is two cat /srv/c/a/top/a}
  url:
    to: http://127.0.0.1:8099/one.tar
    with: {source: null, sha256: 73138fb4d39d285c0762a5db03898810f8a3db48eff5c2f79958eaebc131aa5c}
    holds: is one cat /srv/c/a/top/a
  strip: {to: 1, shown: strip, holds: is one cat /srv/c/a/a}
  only: {to: [b], shown: only, holds: is b ls /srv/c/a}
  owner: {to: anna, holds: is anna stat -c %U /srv/c/a/b}
  group: {to: devs, holds: is devs stat -c %G /srv/c/a/b}
  sha256: it changes together with `source` or `url`
texts:
  name: {to: "/srv/c/{text}", holds: is one cat "/srv/c/$TEXT/top/a"}
  source: {to: "/srv/{text}", with: {name: /srv/c/b}, before: rm -rf /srv/c/b && cp /srv/web/one.tar "/srv/$TEXT", holds: is one cat /srv/c/b/top/a}
in_the_way: {path: /srv/c/a}
failure: {with: {source: /srv/web/two.tar, sha256: 943a00a71046bcf8c8d833765a04caafd26cd6612afd88e37bfcb3227f1f2b03, only: [nothing]}}
