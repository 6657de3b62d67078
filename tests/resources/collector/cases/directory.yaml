before: |
  mkdir -m 0700 there left
  mkdir real empty
  ln -s real linked
  mkdir full full/sub
resources:
  - {kind: directory, name: ROOT/new/deeper, mode: "0750"}
  - {kind: directory, name: ROOT/there, mode: "0755"}
  - {kind: directory, name: ROOT/left}
  - {kind: directory, name: ROOT/linked, mode: "1777"}
  - {kind: directory, name: ROOT/empty, ensure: absent}
  - {kind: directory, name: ROOT/full, ensure: absent, purge: true}
  - {kind: directory, name: ROOT/none, ensure: absent}
plan:
  - make directory ROOT/new/deeper
  - set mode of ROOT/there
  - set mode of ROOT/linked through the symlink to ROOT/real
  - remove directory ROOT/empty
  - remove directory ROOT/full and all that is in it
after: |
  [ "$(stat -c %a new/deeper)" = 750 ]
  [ "$(stat -c %a there)" = 755 ]
  [ "$(stat -c %a left)" = 700 ]
  [ -L linked ] && [ "$(stat -c %a real)" = 1777 ]
  [ ! -e empty ] && [ ! -e full ]
