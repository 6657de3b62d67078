node: commands
before: update-alternatives --remove-all tool 2>/dev/null || true
attributes: {name: tool, path: /usr/bin/id, link: /srv/c/tool}
holds: is /usr/bin/id readlink -f /srv/c/tool
changes:
  path: {to: /usr/bin/env, holds: is /usr/bin/env readlink -f /srv/c/tool}
  priority: {to: 77, holds: has 'env - priority 77' update-alternatives --display tool}
  link: {to: /srv/c/other, holds: is /usr/bin/env readlink -f /srv/c/other}
texts:
  path: {to: "/srv/c/{text}", before: touch "/srv/c/$TEXT", holds: is "/srv/c/$TEXT" readlink -f /srv/c/tool}
  link: {to: "/srv/c/l {text}", holds: is /usr/bin/id readlink -f "/srv/c/l $TEXT"}
in_the_way: {path: /srv/c/tool}
failure: {with: {path: /usr/bin/nothing}}
