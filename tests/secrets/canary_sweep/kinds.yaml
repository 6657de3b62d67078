# Additions to the examples of `resources/kind_contract`. `SECRET` stands for the canary.
#
# before      replaces the script of the example
# attributes  replace those of the example
# values      the usual ways to put a secret into an attribute, besides those that the sweep derives from its type
# use         makes the node use the resource before the search

timer:
  use: systemctl start job || true
cron:
  attributes: {schedule: "@reboot", command: touch /srv/c/ran}
  values: {content: ["TOKEN=SECRET\n@reboot root touch /srv/c/ran\n"]}
  use: "! grep -qs @reboot /etc/cron.d/job || { rm -f /run/crond.reboot; systemctl restart cron; soon test -e /srv/c/ran; }"
unit:
  values:
    content:
      - "[Service]\nEnvironment=TOKEN=SECRET\nExecStart=true\n"
      - "[Unit]\nDescription=SECRET\n[Service]\nExecStart=true\n"
      - "# SECRET\n[Service]\nExecStart=true\n"
  use: systemctl start app || true
container:
  before: |
    systemctl -q disable --now web 2>/dev/null || true
    rm -rf /etc/systemd/system/web.service /etc/containers/env && systemctl daemon-reload
    install_packages busybox && mkdir -p /srv/podman/registry && touch /srv/podman/registry/localhost_box:1
  attributes: {ports: ["8080:80"]}
package:
  before: dpkg -P fleet-tool >/dev/null 2>&1
  values: {debconf: [{fleet-tool/token string: SECRET}, {fleet-tool/password password: SECRET}]}
mount:
  # tmpfs rejects an option that it does not know.
  values: {options: ["x-password=SECRET"]}
sysctl:
  attributes: {name: net.ipv4.tcp_fastopen_key}
python_environment:
  values: {packages: [["web @ http://kim:SECRET@127.0.0.1:8099/web-1-py3-none-any.whl"]]}
checkout:
  values: {repo: ["http://SECRET@127.0.0.1:8099/repo", "file:///srv/SECRET/../repo"]}
old_releases:
  values: {repo: ["http://SECRET@127.0.0.1:8099/repo"]}
user:
  values: {password: ["$6$salt$SECRET"]}
reboot:
  before: touch /run/reboot-required
