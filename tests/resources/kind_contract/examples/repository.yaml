node: repositories
before: |
  rm -f /etc/apt/sources.list /etc/apt/sources.list.d/* /etc/apt/keyrings/*
  serve
  for part in a/dists/one/main a/dists/two/main a/dists/two/extra b/dists/two/extra; do
    mkdir -p /srv/web/$part/binary-amd64 /srv/web/$part/binary-arm64 /srv/web/$part/binary-all /srv/web/$part/source
    touch /srv/web/$part/binary-amd64/Packages /srv/web/$part/binary-arm64/Packages /srv/web/$part/binary-all/Packages /srv/web/$part/source/Sources
  done
  echo 'Acquire::http::Proxy::127.0.0.1 "DIRECT";' >/etc/apt/apt.conf.d/direct
attributes: {name: extra, uris: "http://127.0.0.1:8099/a", suites: one, components: main, trusted: true}
holds: has /a/dists/one/main/ apt-get -q --print-uris update
changes:
  suites: {to: two, holds: has /a/dists/two/main/ apt-get -q --print-uris update}
  components: {to: extra, holds: has /a/dists/two/extra/ apt-get -q --print-uris update}
  uris: {to: "http://127.0.0.1:8099/b", holds: has /b/dists/two/extra/ apt-get -q --print-uris update}
  architectures: {to: arm64, holds: has binary-arm64 apt-get -q --print-uris update}
  types: {to: deb-src, holds: has /source/Sources apt-get -q --print-uris update}
  description: it is only for dnf and zypper
  enabled: {to: false, shown: Enabled, holds: lacks 8099 apt-get -q --print-uris update}
  ensure: {to: absent, shown: remove, holds: "[ ! -e /etc/apt/sources.list.d/extra.sources ]"}
  trusted: the example needs it, since its repository has no signature
  key: it needs a signed repository, as in `e2e::sources_on_nodes`
  fingerprint: it only checks `key`
  key_name: it is only for apk
  metalink: it is only for dnf and zypper
  mirrorlist: it is only for dnf and zypper
texts: {}
in_the_way: {path: /etc/apt/sources.list.d/extra.sources}
failure: {with: {suites: none}}
gone: lacks 8099 apt-get -q --print-uris update
