node: enforcing
before: selinux_without fcontext file_contexts.local && mkdir /srv/c/d && touch /srv/c/d/x
attributes: {name: /srv/c/d, type: httpd_sys_content_t}
holds: is httpd_sys_content_t type_of /srv/c/d/x && has httpd_sys_content_t matchpathcon /srv/c/d/new
changes:
  type:
    to: container_file_t
    before: is httpd_sys_content_t type_of /srv/c/d
    holds: is container_file_t type_of /srv/c/d/x && has container_file_t matchpathcon /srv/c/d/new
  over: it only prevents a change
  instead: it only prevents a change
  ensure: {to: absent, shown: remove, holds: is var_t type_of /srv/c/d/x && has var_t matchpathcon /srv/c/d/new}
texts:
  name:
    to: "/srv/c/{text}.é"
    before: mkdir "/srv/c/$TEXT.é" "/srv/c/${TEXT}xé"
    holds: restorecon -R /srv/c && is httpd_sys_content_t type_of "/srv/c/$TEXT.é" && is var_t type_of "/srv/c/${TEXT}xé"
in_the_way: {path: /srv/c/d}
failure: {with: {type: http_port_t}, state: stat -c %C /srv/c/d/x}
gone: is var_t type_of /srv/c/d/x && has var_t matchpathcon /srv/c/d/new
no_originals: semanage writes these files from its store, and `--prune` restores the rule
undo_ignores: /etc/selinux/
