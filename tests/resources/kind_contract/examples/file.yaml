node: files
attributes: {name: /srv/c/f, content: "one\n", mode: "0640"}
holds: is 'one' cat /srv/c/f && is 640 stat -c %a /srv/c/f
changes:
  content: {to: "two\n", holds: is two cat /srv/c/f}
  owner: {to: anna, holds: is anna stat -c %U /srv/c/f}
  group: {to: devs, holds: is devs stat -c %G /srv/c/f}
  mode: {to: "0604", holds: is 604 stat -c %a /srv/c/f}
  source: {to: /etc/hostname, with: {content: null}, holds: cmp /etc/hostname /srv/c/f}
  backup: {to: true, with: {source: null, content: "three\n"}, shown: backup, holds: 'set -- /srv/c/f.*~; cmp /etc/hostname $1'}
  validate: {to: "grep -q four %s", with: {content: "four\n"}, holds: is four cat /srv/c/f}
  ensure: {to: absent, with: {content: null}, holds: "[ ! -e /srv/c/f ]"}
  replace_link: {to: true, with: {ensure: null, content: "four\n"}, before: "echo old >/srv/c/t; ln -s t /srv/c/f", shown: symlink, holds: "is old cat /srv/c/t && is four cat /srv/c/f"}
  or_directory: it only applies to a folder, which is then compared as a `directory`
  template: the module renders it to a content
  unchanged_if: it only adds a note to the plan
  diff: it only hides a part of the plan
  compare: it only makes fewer contents differ
  keep_lines: it only adds lines of the earlier file
  keep: it only makes fewer contents differ
texts:
  name: {to: "/srv/c/{text}", holds: is one cat "/srv/c/$TEXT"}
  content: {holds: is "$TEXT" cat /srv/c/f}
  source: {to: "/srv/c/in {text}", with: {content: null}, before: echo copy >"/srv/c/in $TEXT", holds: is copy cat /srv/c/f}
  validate: it is code for sh
in_the_way: {path: /srv/c/f}
failure: {with: {content: "two\n", validate: "false %s"}}
gone: "[ ! -e /srv/c/f ]"
# The copies that `backup = True` has asked for stay.
