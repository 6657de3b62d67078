node: commands
before: echo old >/srv/c/now
attributes:
  name: word
  read: printf 'word\t%s\t\n' "$(cat /srv/c/now)"
  values: {word: one}
  repair: printf '%s\n' "$values" | cut -f 2 >/srv/c/now
holds: is one cat /srv/c/now
changes:
  values: {to: {word: two}, shown: two, holds: is two cat /srv/c/now}
  read: it changes only what is compared
  repair: it runs only after a difference
  guards_access: it only adds a login after the repair
  undo: it runs only if that login fails
  warning: it only replaces the failure
  blocks: it only makes the failure come earlier
  consent: it only turns that failure into a question
  help: it is only a part of a message
texts:
  name: {before: echo old >/srv/c/now, holds: is one cat /srv/c/now}
  values: {to: {word: "{text}"}, holds: is "$TEXT" cat /srv/c/now}
  read: it is code for sh
  repair: it is code for sh
in_the_way: it is the program of the user
failure: {with: {values: {word: two}, repair: "false"}}
no_originals: it is the program of the user
undo: its repair has no `undo`
