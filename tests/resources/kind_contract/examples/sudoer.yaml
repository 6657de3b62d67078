node: accounts
before: rm -f /etc/sudoers.d/rules
attributes: {name: rules, rule: "anna ALL=(root) /usr/bin/id"}
holds: has /usr/bin/id sudo -l -U anna
changes:
  rule: {to: "anna ALL=(root) /usr/bin/env", holds: has /usr/bin/env sudo -l -U anna}
  content: {to: "anna ALL=(root) /usr/bin/who\n", with: {rule: null}, holds: has /usr/bin/who sudo -l -U anna}
  ensure: {to: absent, with: {content: null}, holds: has 'not allowed' sudo -l -U anna}
  only_managed: the life cycle of the module `accounts` has a file of others and one of suil
  source: the module reads it to a content
  template: the module renders it to a content
texts:
  name: {holds: has /usr/bin/id cat "/etc/sudoers.d/$TEXT" && rm "/etc/sudoers.d/$TEXT"}
in_the_way: {path: /etc/sudoers.d/rules}
failure: {with: {rule: "anna ALL=("}}
revoked: a rule that has left the data must not apply until somebody prunes
gone: has 'not allowed' sudo -l -U anna
