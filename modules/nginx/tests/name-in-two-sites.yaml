config: {sites: [{name: a, root: /srv/a}, {name: b, aliases: [A], root: /srv/b}]}
fails: "`a` is used by both sites `a` and `b`"
