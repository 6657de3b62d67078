node: checkout
before: |
  install_packages git
  [ -d /srv/repo ] || (
    git config --system safe.directory '*' && git config --system protocol.file.allow always
    git config --system user.name a && git config --system user.email a@example.com
    git init -q /srv/inner && cd /srv/inner && echo inner >version && git add . && git commit -qm inner
    git init -q /srv/repo && cd /srv/repo && git submodule -q add /srv/inner inner
    for tag in v1 v2 v3; do echo $tag >version && git add . && git commit -qm $tag && git tag $tag; done
    git clone -q /srv/repo /srv/mirror
  )
attributes: {name: /srv/c/g, repo: "file:///srv/repo", revision: v1}
holds: is v1 cat /srv/c/g/version
changes:
  revision: {to: v3, holds: is v3 cat /srv/c/g/version}
  repo: {to: "file:///srv/mirror", holds: "is file:///srv/mirror git -C /srv/c/g remote get-url origin"}
  submodules: {to: true, shown: submodules, holds: is inner cat /srv/c/g/inner/version}
  depth: {to: 0, shown: depth, holds: is 3 git -C /srv/c/g rev-list --count HEAD}
  owner: {to: anna, before: install -d -o daemon /srv/c/g/uploads; install -o daemon /dev/null /srv/c/g/uploads/a, holds: is anna stat -c %U /srv/c/g/version}
  key: it only says how the content arrives
texts:
  name: {to: "/srv/c/{text}", holds: is v1 cat "/srv/c/$TEXT/version"}
in_the_way: {path: /srv/c/g}
failure: {with: {name: /srv/c/h, revision: "0123456789012345678901234567890123456789"}, state: ls /srv/c}
undo: a checkout may hold data
undo_state: git -C /srv/c/g rev-parse HEAD; git -C /srv/c/g remote -v; git -C /srv/c/g status --short
undo_ignores: /srv/c/g/.git/
