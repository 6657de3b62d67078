before: |
  mkdir -p app-1/bin
  echo run >app-1/bin/app
  echo read >app-1/README
  find app-1 -exec touch -d @0 '{}' +
  tar --format=ustar --mode=755 --owner=0 --group=0 --numeric-owner --sort=name -cf a.tar app-1
resources:
  - kind: archive
    name: ROOT/a/b/app
    source: ROOT/a.tar
    sha256: 8d6d9fa25d8e284853986792a5d4f19cbe7c9d2cc7e3381a1e08fff825c30fe1
    strip: 1
    only: ["bin/*"]
plan: [unpack ROOT/a/b/app]
after: |
  [ "$(cat a/b/app/bin/app)" = run ]
  [ ! -e a/b/app/README ]
  [ "$(ls -A a/b)" = ".app.archive
  app" ]
