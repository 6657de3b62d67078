# Additions to the examples of `resources/kind_contract`. `SECRET` stands for the canary.
#
# before      replaces the script of the example
# attributes  replace those of the example
# values      the usual ways to put a secret into an attribute, besides those that the sweep derives from its type
# only_values replace the derived values, if those would be exempt: a name, a path or an argument
# with        further attributes for the attempts with one attribute
# variant     attributes with which each attempt is repeated
# use         makes the node use the resource before the search

timer:
  use: systemctl start job || true
cron:
  attributes: {schedule: "@reboot", command: touch /srv/c/ran}
  values: {content: ["TOKEN=SECRET\n@reboot root touch /srv/c/ran\n"]}
  with: {vars: {schedule: null, command: null}}
  use: "! grep -qs @reboot /etc/cron.d/job || { rm -f /run/crond.reboot; systemctl restart cron; soon test -e /srv/c/ran; }"
unit:
  only_values:
    content:
      - SECRET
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
  only_values: {packages: [["web @ http://kim:SECRET@127.0.0.1:8099/web-1-py3-none-any.whl"]]}
checkout:
  only_values: {repo: ["http://SECRET@127.0.0.1:8099/repo", "http://127.0.0.1:8099/repo?token=SECRET"]}
old_releases:
  values: {repo: ["http://SECRET@127.0.0.1:8099/repo"]}
user:
  values: {password: ["$6$salt$SECRET"]}
reboot:
  before: touch /run/reboot-required
file:
  variant: {name: /srv/c/new}
line:
  variant: {name: /srv/c/new, create: yes}
block:
  variant: {name: /srv/c/new, create: yes}
setting:
  variant: {name: /srv/c/new, create: yes}
command:
  # The commands of these two examples write the value to a public file.
  with: {environment: {run: touch /srv/c/ran, creates: /srv/c/ran}}
in_force:
  # The same applies to this example.
  with: {values: {read: "cat /root/values 2>/dev/null || true", repair: 'printf "%s\t\n" "$values" >/root/values'}}
health_check:
  with: {url: {path: null}, run: {path: null}, urls: {path: null}, probes: {path: null}}
