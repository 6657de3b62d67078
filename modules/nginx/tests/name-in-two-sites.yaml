config: {sites: [{name: a, root: /srv/a}, {name: b, aliases: [A], root: /srv/b}]}
fails: "`a` is a name of the sites `a` and `b`"
