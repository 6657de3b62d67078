node: units
before: rm -f /etc/systemd/system/app.service && systemctl daemon-reload
attributes: {name: app.service, content: "[Unit]\nDescription=one\n[Service]\nExecStart=true\n"}
holds: is one systemctl show --value -p Description app
changes:
  content: {to: "[Unit]\nDescription=two\n[Service]\nExecStart=true\n", shown: =two, holds: is two systemctl show --value -p Description app}
  mode: {to: "0640", holds: is 640 stat -c %a /etc/systemd/system/app.service}
  ensure: {to: absent, with: {content: null}, holds: is not-found systemctl show --value -p LoadState app}
  source: the module reads it to a content
  template: the module renders it to a content
texts:
  content: {to: "# {text}", holds: 'is "# $TEXT" cat /etc/systemd/system/app.service'}
in_the_way: {path: /etc/systemd/system/app.service}
failure: {before: break_tool systemctl daemon-reload, with: {content: "[Service]\nExecStart=false\n"}, after: rm /usr/local/sbin/systemctl}
gone: is not-found systemctl show --value -p LoadState app
