node: fetch
before: |
  release() { folder=/srv/c/app/$(echo $1 | sha256sum | cut -c 1-12) && mkdir -p $folder && echo $1 >$folder/app; }
  release one && release two && release three && ln -s 27dd8ed44a83 /srv/c/app/current
  mkdir /srv/c/app/data && touch /srv/c/app/data/x
attributes: {name: /srv/c/app, current: new}
holds: is '27dd8ed44a83 current data' sh -c 'ls /srv/c/app | xargs'
no_originals: the digest of a release shows that it has only what suil put there
changes:
  current:
    to: other
    before: mkdir /srv/c/app/2c8b08da5ce6 && echo one >/srv/c/app/2c8b08da5ce6/app
    shown: 2c8b08da5ce6
    holds: "[ ! -e /srv/c/app/2c8b08da5ce6 ]"
  repo: it only makes more folders count as releases
texts: none of them is written
in_the_way: {path: /srv/c/app/2c8b08da5ce6}
failure:
  before: mkdir /srv/c/app/2c8b08da5ce6 && echo one >/srv/c/app/2c8b08da5ce6/app && read_only /srv/c
  after: umount /srv/c && rm -r /srv/c/app/2c8b08da5ce6
undo: the releases are deleted
