a package that is missing is installed, and several are one transaction:
  facts:
    package nginx: {tool: apt, lines: ""}
    package curl: {tool: apt, lines: "curl\tunknown\tok\tnot-installed\t\t\n"}
    package git: {tool: apt, lines: "git\tinstall\tok\tinstalled\t1:2.39\tamd64\n"}
    package telnet: {tool: apt, lines: "telnet\tinstall\tok\tinstalled\t0.17\tamd64\n"}
    package vim: {tool: apt, lines: "vim\tinstall\tok\tinstalled\t9.0\tamd64\n"}
  resources:
    - {kind: package, name: nginx}
    - {kind: package, name: git}
    - {kind: package, name: telnet, ensure: absent}
    - {kind: package, name: curl, version: "7.*"}
    - {kind: package, name: vim, version: "9.1", allow: [downgrades]}
  plan: |
    Change: install nginx, curl 7.*, vim 9.1; remove telnet
      nginx: - -> installed
      telnet: 0.17 -> -
      curl: - -> 7.*
      vim: 9.0 -> 9.1
      $ package_together apt install - nginx curl=7.* -- remove - telnet -- install downgrades vim=9.1
configuration files alone are no package, and only a purge removes them:
  facts:
    package nginx: {tool: apt, lines: "nginx\tdeinstall\tok\tconfig-files\t1.22.1-9\tamd64\n"}
    package apache2: {tool: apt, lines: "apache2\tdeinstall\tok\tconfig-files\t2.4\tamd64\n"}
    package php: {tool: apt, lines: "php\tdeinstall\tok\tconfig-files\t8.2\tamd64\n"}
  resources:
    - {kind: package, name: nginx}
    - {kind: package, name: apache2, ensure: absent}
    - {kind: package, name: php, ensure: purged}
  plan: |
    Change: install nginx; purge php
      nginx: configuration files only -> installed
      php: configuration files only -> -
      $ package_together apt install - nginx -- avoid - apache2 -- purge - php
a half configured package is repaired and never called installed:
  facts:
    package postgresql-15: {tool: apt, lines: "postgresql-15\tinstall\tok\thalf-configured\t15.6-0\tamd64\n"}
  resources: [{kind: package, name: postgresql-15}]
  plan: |
    Change: repair postgresql-15
      postgresql-15: half-configured, needs repair -> installed
      $ package_change apt install repair postgresql-15
a held package stays as it is:
  facts:
    package linux-image-6.1: {tool: apt, lines: "linux-image-6.1\thold\tok\tinstalled\t6.1.90-1\tamd64\n"}
  resources: [{kind: package, name: linux-image-6.1}]
  plan: ""
another version of a held package is refused:
  facts:
    package linux-image-6.1: {tool: apt, lines: "linux-image-6.1\thold\tok\tinstalled\t6.1.90-1\tamd64\n"}
  resources: [{kind: package, name: linux-image-6.1, version: "6.1.99-1"}]
  problem: |
    package `linux-image-6.1`: it is held at 6.1.90-1 on the node and cannot become 6.1.99-1
      help: release it on the node (`apt-mark unhold`), or set `allow = ["held"]`
a held package is not removed:
  facts:
    package linux-image-6.1: {tool: apt, lines: "linux-image-6.1\thold\tok\tinstalled\t6.1.90-1\tamd64\n"}
  resources: [{kind: package, name: linux-image-6.1, ensure: absent}]
  problem: |
    package `linux-image-6.1`: it is held at 6.1.90-1 on the node and cannot be removed
      help: release it on the node (`apt-mark unhold`), or set `allow = ["held"]`
a held package may change where that is allowed:
  facts:
    package tool: {tool: apt, lines: "tool\thold\tok\tinstalled\t1.0\tall\n"}
  resources: [{kind: package, name: tool, version: "1.1", allow: held}]
  plan: |
    Change: install tool 1.1
      tool: 1.0 -> 1.1
      $ package_change apt install held tool=1.1
a virtual package is there where another one provides it:
  facts:
    package awk: {tool: apt, lines: "awk\tunknown\tok\tnot-installed\t\t\n", provided_by: "mawk "}
  resources: [{kind: package, name: awk}]
  plan: ""
the latest is what the node is offered now:
  facts:
    package tool: {tool: apt, lines: "tool\tinstall\tok\tinstalled\t1.0\tall\n"}
    candidate tool: {version: "1.1"}
    package same: {tool: apt, lines: "same\tinstall\tok\tinstalled\t1.1\tall\n"}
    candidate same: {version: "1.1"}
    package new: {tool: apt, lines: ""}
    candidate new: {version: "3"}
  resources:
    - {kind: package, name: tool, ensure: latest}
    - {kind: package, name: same, ensure: latest}
    - {kind: package, name: new, ensure: latest}
  plan: |
    Change: install tool 1.1, new
      tool: 1.0 -> 1.1
      new: - -> installed
      $ package_change apt install - tool=1.1 new
a version of rpm fits without its release, and another kernel beside is well:
  family: redhat
  facts:
    package fleet-tool: {tool: rpm, lines: "=\tfleet-tool\t0\t1.1\t1.el9\tnoarch\n"}
    package kernel-core: {tool: rpm, lines: "=\tkernel-core\t0\t5.14.0\t427.13.1\tx86_64\n=\tkernel-core\t0\t5.14.0\t427.20.1\tx86_64\n"}
    package perl-libs: {tool: rpm, lines: "=\tperl-libs\t4\t5.32.1\t481.el9\tx86_64\n"}
    package nosuch: {tool: rpm, lines: ""}
  resources:
    - {kind: package, name: fleet-tool, version: "1.1"}
    - {kind: package, name: kernel-core, version: 5.14.0-427.20.1}
    - {kind: package, name: perl-libs, version: "5.40"}
    - {kind: package, name: nosuch}
  plan: |
    Change: install perl-libs 5.40, nosuch
      perl-libs: 4:5.32.1-481.el9 -> 5.40
      nosuch: - -> installed
      $ package_change dnf install - perl-libs=5.40 nosuch
apk adds by its own form:
  family: alpine
  facts:
    package nginx: {tool: apk, lines: ""}
    package curl: {tool: apk, lines: "curl\t8.5.0-r0\tx86_64\n"}
  resources:
    - {kind: package, name: nginx, version: 1.24.0-r15}
    - {kind: package, name: curl}
  plan: |
    Create: install nginx 1.24.0-r15
      nginx: - -> 1.24.0-r15
      $ package_change apk install - nginx=1.24.0-r15
what is not known decides nothing:
  facts:
    package vim: "dpkg-query: error: failed to open package info file"
  resources: [{kind: package, name: vim}]
  problem: |
    package `vim`: it is not known whether it is installed
      note: the node reported: dpkg-query: error: failed to open package info file
sshd's package guards the access:
  facts:
    package openssh-server: {tool: apt, lines: "openssh-server\tinstall\tok\tinstalled\t1:9.2\tamd64\n"}
  resources: [{kind: package, name: openssh-server, ensure: absent}]
  plan: |
    Remove: remove openssh-server (guards access)
      openssh-server: 1:9.2 -> -
      $ package_change apt remove - openssh-server
a name that a shell would read as something else is refused:
  resources: [{kind: package, name: "nginx; reboot"}]
  problem: |
    package `nginx; reboot`: the name `nginx; reboot` is not valid for a package
      expected letters, digits and `+._:~^/-`
a misspelt permission is refused:
  resources: [{kind: package, name: nginx, allow: [removal]}]
  problem: |
    package `nginx`: `allow` contains `removal`
      expected some of removals, downgrades, held, repair
      help: did you mean `removals`?
packages that add a repository come first, each by itself:
  family: redhat
  facts:
    package htop: {tool: rpm, lines: ""}
    package epel-release: {tool: rpm, lines: ""}
    package rpmfusion-free-release: {tool: rpm, lines: ""}
    package lsb-release: {tool: rpm, lines: ""}
  resources:
    - {kind: package, name: htop}
    - {kind: package, name: epel-release}
    - {kind: package, name: rpmfusion-free-release}
    - {kind: package, name: lsb-release}
  plan: |
    Create: install epel-release
      epel-release: - -> installed
      $ package_change dnf install - epel-release
    Create: install rpmfusion-free-release
      rpmfusion-free-release: - -> installed
      $ package_change dnf install - rpmfusion-free-release
    Create: install htop, lsb-release
      htop: - -> installed
      lsb-release: - -> installed
      $ package_change dnf install - htop lsb-release
a release package is exchanged for another in one transaction:
  family: redhat
  facts:
    package agent: {tool: rpm, lines: ""}
    package new-release: {tool: rpm, lines: ""}
    package old-release: {tool: rpm, lines: "=\told-release\t0\t7\t1\tnoarch\n"}
  resources:
    - {kind: package, name: agent}
    - {kind: package, name: new-release}
    - {kind: package, name: old-release, ensure: absent}
  plan: |
    Change: install new-release; remove old-release
      new-release: - -> installed
      old-release: 7-1 -> -
      $ package_together dnf install - new-release -- remove - old-release
    Create: install agent
      agent: - -> installed
      $ package_change dnf install - agent
a package that needs another new one follows it:
  facts:
    package mysql-apt-config: {tool: apt, lines: ""}
    package mysql-server: {tool: apt, lines: ""}
  resources:
    - {kind: package, name: mysql-apt-config}
    - {kind: package, name: mysql-server, needs: [package mysql-apt-config]}
  plan: |
    Create: install mysql-apt-config
      mysql-apt-config: - -> installed
      $ package_change apt install - mysql-apt-config
    Create: install mysql-server
      mysql-server: - -> installed
      $ package_change apt install - mysql-server
a repository between two packages ends the transaction:
  facts:
    package gnupg: {tool: apt, lines: ""}
    package app: {tool: apt, lines: ""}
  resources:
    - {kind: package, name: gnupg}
    - {kind: repository, name: example, uris: "https://apt.example.com/debian", suites: bookworm, components: main, key: "-----BEGIN PGP PUBLIC KEY BLOCK-----\nx\n"}
    - {kind: package, name: app}
  plan: |
    Create: install gnupg
      gnupg: - -> installed
      $ package_change apt install - gnupg
    Create: add repository example
      /etc/apt/keyrings/example.asc: - -> sha256 b2611765b776
      + Types: deb
      + URIs: https://apt.example.com/debian
      + Suites: bookworm
      + Components: main
      + Signed-By: /etc/apt/keyrings/example.asc
      $ repository_keep /etc/apt/keyrings/example.asc /etc/apt/sources.list.d/example.sources
      $ part() (
      $ mkdir -p -- /etc/apt/keyrings
      $ cp -- "$1" /etc/apt/keyrings/example.asc.suil-new
      $ set -- /etc/apt/keyrings/example.asc.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/apt/keyrings/example.asc root root 0644
      $ )
      $ part "${1}"
      $ part() (
      $ mkdir -p -- /etc/apt/sources.list.d
      $ cp -- "$1" /etc/apt/sources.list.d/example.sources.suil-new
      $ set -- /etc/apt/sources.list.d/example.sources.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/apt/sources.list.d/example.sources root root 0644
      $ )
      $ part "${2}"
      $ repository_lists apt /etc/apt/sources.list.d/example.sources example
      $ repository_done
      > 39 bytes to the private folder
      > 123 bytes to the private folder
    Create: install app
      app: - -> installed
      $ package_change apt install - app
what a new package may bring is removed after it:
  facts:
    package nginx: {tool: apt, lines: ""}
    package apache2: {tool: apt, lines: ""}
    path /etc/nginx/conf.d/default.conf: {type: missing}
    path /etc/nginx/sites-enabled/default: {type: missing}
    path /srv/www/index.html: {type: missing}
    path /etc/nginx/early.conf: {type: missing}
    path /etc/nginx/snippets: {type: missing}
  resources:
    - {kind: file, name: /etc/nginx/early.conf, ensure: absent}
    - {kind: package, name: nginx}
    - {kind: package, name: apache2, ensure: absent}
    - {kind: file, name: /etc/nginx/conf.d/default.conf, ensure: absent}
    - {kind: link, name: /etc/nginx/sites-enabled/default, ensure: absent}
    - {kind: directory, name: /etc/nginx/snippets, ensure: absent, purge: true}
    - {kind: file, name: /srv/www/index.html, ensure: absent}
  plan: |
    Create: install nginx
      nginx: - -> installed
      $ package_together apt install - nginx -- avoid - apache2
    Remove: remove /etc/nginx/conf.d/default.conf if a package brings it (known only after the packages are installed)
      $ at_path /etc/nginx/conf.d/default.conf rm -f
    Remove: remove /etc/nginx/sites-enabled/default if a package brings it (known only after the packages are installed)
      $ at_path /etc/nginx/sites-enabled/default rm -f
    Remove: remove /etc/nginx/snippets if a package brings it (known only after the packages are installed)
      $ remove_folder /etc/nginx/snippets
a package that came as a dependency is kept when the other one goes:
  facts:
    package fleet-lib: {tool: apt, lines: "fleet-lib\tinstall\tok\tinstalled\t1.0\tall\n", there: dependency}
    package fleet-app: {tool: apt, lines: "fleet-app\tinstall\tok\tinstalled\t1.0\tall\n", there: "yes"}
  resources: [{kind: package, name: fleet-lib}, {kind: package, name: fleet-app, ensure: absent}]
  plan: |
    Change: keep fleet-lib; remove fleet-app
      fleet-lib: 1.0, only as a dependency -> installed for itself
      fleet-app: 1.0 -> -
      $ package_together apt keep - fleet-lib -- remove - fleet-app
a package from a suite or from a file, and one without the recommended ones:
  facts:
    package git: {tool: apt, lines: ""}
    package vim: {tool: apt, lines: "vim\tinstall\tok\tinstalled\t9.0\tamd64\n"}
    package app: {tool: apt, lines: "app\tinstall\tok\tinstalled\t1.0\tamd64\n"}
    package same: {tool: apt, lines: "same\tinstall\tok\tinstalled\t1.0\tamd64\n"}
    package slim: {tool: apt, lines: ""}
    package_file /root/app.deb: {state: file, name: app, version: "1.1"}
    package_file /root/same.deb: {state: file, name: same, version: "1.0"}
  resources:
    - {kind: package, name: git, source: bookworm-backports}
    - {kind: package, name: vim, source: bookworm-backports}
    - {kind: package, name: app, source: /root/app.deb}
    - {kind: package, name: same, source: /root/same.deb}
    - {kind: package, name: slim, recommends: false}
  plan: |
    Change: install git from bookworm-backports, app from /root/app.deb, slim
      git: - -> installed
      app: 1.0 -> 1.1
      slim: - -> installed
      $ package_change apt install - git@bookworm-backports app@/root/app.deb
      $ package_change apt install no-recommends slim
a package file that is not there is refused, except where its package is installed:
  facts:
    package app: {tool: apt, lines: ""}
    package gone: {tool: apt, lines: "gone\tinstall\tok\tinstalled\t1.0\tamd64\n"}
    package other: {tool: apt, lines: ""}
    package_file /root/app.deb: {state: missing}
    package_file /root/gone.deb: {state: missing}
    package_file /root/other.deb: {state: file, name: else, version: "1.0"}
  resources:
    - {kind: package, name: app, source: /root/app.deb}
    - {kind: package, name: gone, source: /root/gone.deb}
    - {kind: package, name: other, source: /root/other.deb}
  problem: |
    package `app`: /root/app.deb does not exist on the node
      help: declare a `download` of it before the package
    package `other`: /root/other.deb contains the package `else`
      expected the package of that name
pip installs what an environment lacks:
  facts:
    python_environment /opt/a/venv: {state: present, python: "yes", packages: "flask-3.0.3\nzope_interface-7.0\npip-23.0\n"}
    python_extras /opt/a/venv: {lines: ""}
    python_environment /opt/b/venv: {state: absent, python: "yes"}
    python_environment /opt/c/venv: {state: broken, python: "yes", packages: "flask-3.0.3\n"}
  resources:
    - {kind: python_environment, name: /opt/a/venv, packages: ["Flask[async]==3.0.3", "zope.interface==7", "gunicorn", "pip==24.1"], owner: app}
    - {kind: python_environment, name: /opt/b/venv}
    - {kind: python_environment, name: /opt/c/venv, packages: flask}
  plan: |
    Change: install gunicorn, pip==24.1 in /opt/a/venv
      gunicorn: - -> installed
      pip: 23.0 -> 24.1
      $ python_install /opt/a/venv app 'Flask[async]==3.0.3' zope.interface==7 gunicorn pip==24.1
    Create: make the Python environment /opt/b/venv
      $ python_install /opt/b/venv root
    Change: make the Python environment /opt/c/venv
      flask: - -> installed
      $ python_install /opt/c/venv root flask
pip changes only the packages that are outside their range:
  facts:
    python_environment /opt/a/venv: {state: present, python: "yes", packages: "flask-3.0.3\nweb-1.10\nold-2.0rc1\nfar-5.0\n"}
  resources:
    - {kind: python_environment, name: /opt/a/venv, packages: ["flask >= 3, < 4", "web>1.9", "old>=2", "far~=4.2", "new==1.*"]}
  plan: |
    Change: install old>=2, far~=4.2, new==1.* in /opt/a/venv
      old: 2.0rc1 -> >=2
      far: 5.0 -> ~=4.2
      new: - -> 1.*
      $ python_install /opt/a/venv root 'flask>=3,<4' 'web>1.9' 'old>=2' 'far~=4.2' 'new==1.*'
a new package brings no file of containers, and a repository only perhaps:
  facts:
    package tree: {tool: apt, lines: "", there: "no"}
    path: {type: missing}
  resources:
    - {kind: package, name: tree}
    - {kind: file, name: /etc/containers/registry-logins, ensure: absent}
    - {kind: repository, name: docker, ensure: absent}
  plan: |
    Create: install tree
      tree: - -> installed
      $ package_change apt install - tree
    Remove: remove repository docker if a package brings it (known only after the packages are installed)
      $ repository_keep /etc/apt/keyrings/docker.asc /etc/apt/sources.list.d/docker.sources
      $ part() (
      $ at_path /etc/apt/keyrings/docker.asc rm -f
      $ )
      $ part
      $ part() (
      $ at_path /etc/apt/sources.list.d/docker.sources rm -f
      $ )
      $ part
      $ repository_done
