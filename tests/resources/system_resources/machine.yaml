a value of the kernel is saved and set, blanks being all alike:
  facts:
    sysctl net.ipv4.ip_forward: {state: present, value: "0", lines: "#net.ipv4.ip_forward=1\n"}
    sysctl net.ipv4.tcp_rmem: {state: present, value: "4096\t131072\t6291456", lines: "net.ipv4.tcp_rmem=4096 131072  6291456\n"}
    sysctl vm.swappiness: {state: present, value: "10", lines: ""}
  resources:
    - {kind: sysctl, name: net.ipv4.ip_forward, value: 1}
    - {kind: sysctl, name: net.ipv4.tcp_rmem, value: "4096 131072 6291456"}
    - {kind: sysctl, name: vm/swappiness, value: 10, file: /etc/sysctl.d/vm.conf}
  plan: |
    Change: set net.ipv4.ip_forward to 1
      saved: - -> 1
      now: 0 -> 1
      $ sysctl_now /proc/sys/net/ipv4/ip_forward 1
      $ sysctl_save /etc/sysctl.d/90-suil.conf net.ipv4.ip_forward 1
    Change: set vm.swappiness to 10 (the running kernel has this value already)
      saved: - -> 10
      $ sysctl_save /etc/sysctl.d/vm.conf vm.swappiness 10
a key that the kernel does not have is a problem:
  facts: {sysctl net.nosuch: {state: absent, lines: ""}}
  resources: [{kind: sysctl, name: net.nosuch, value: 1}]
  problem: |
    sysctl `net.nosuch`: the kernel of the node does not have this key
      help: load the kernel module that provides it first, or set `now = False` to only save the value for the next boot
a key of an interface that the node does not have names the interface:
  facts: {sysctl net.ipv4.conf.bond0/101.rp_filter: {state: absent, lines: ""}}
  resources: [{kind: sysctl, name: net.ipv4.conf.bond0.101.rp_filter, value: 1}]
  problem: |
    sysctl `net.ipv4.conf.bond0.101.rp_filter`: the kernel of the node does not have this key
      help: make sure that the node has the interface `bond0.101`, or set `now = False` to save the value until the interface exists
a key that is not wanted any more loses its line:
  facts: {sysctl vm.swappiness: {state: present, value: "10", lines: "vm.swappiness = 10\n"}}
  resources: [{kind: sysctl, name: vm.swappiness, ensure: absent}]
  plan: |
    Remove: remove vm.swappiness from /etc/sysctl.d/90-suil.conf (the running kernel keeps 10 until the next boot)
      saved: 10 -> -
      $ sysctl_save /etc/sysctl.d/90-suil.conf vm.swappiness
a value that the kernel writes in another way is the same:
  facts:
    sysctl net.ipv4.tcp_keepalive_time: {state: present, value: "600", lines: "net.ipv4.tcp_keepalive_time = 0x258\n"}
    sysctl net.ipv4.ip_local_reserved_ports: {state: present, value: "8080-8081", lines: "net.ipv4.ip_local_reserved_ports = 8080,8081\n"}
    sysctl kernel.printk: {state: present, value: "3\t4\t1\t7", lines: "kernel.printk = 3\n"}
  resources:
    - {kind: sysctl, name: net.ipv4.tcp_keepalive_time, value: "0x258"}
    - {kind: sysctl, name: net.ipv4.ip_local_reserved_ports, value: "8080,8081"}
    - {kind: sysctl, name: kernel.printk, value: 3}
  plan: ""
a word where the kernel has a number is refused before it is saved:
  facts: {sysctl net.ipv4.ip_forward: {state: present, value: "0", lines: ""}}
  resources: [{kind: sysctl, name: net.ipv4.ip_forward, value: "yes"}]
  problem: |
    sysctl `net.ipv4.ip_forward`: `yes` is not a number
      expected a number: the current value is 0
      help: write 1 for on and 0 for off
the interface of a key may have dots in its name:
  facts: {sysctl net.ipv4.conf.bond0/101.rp_filter: {state: present, value: "0", lines: ""}}
  resources: [{kind: sysctl, name: net.ipv4.conf.bond0.101.rp_filter, value: 1}]
  plan: |
    Change: set net.ipv4.conf.bond0/101.rp_filter to 1 (guards access)
      saved: - -> 1
      now: 0 -> 1
      $ sysctl_now /proc/sys/net/ipv4/conf/bond0.101/rp_filter 1
      $ sysctl_save /etc/sysctl.d/90-suil.conf net.ipv4.conf.bond0/101.rp_filter 1
a key that a later file sets again holds after a boot, too:
  facts:
    sysctl fs.protected_fifos: {state: present, value: "2", lines: "fs.protected_fifos = 2\n", later: "/usr/lib/sysctl.d/99-protect-links.conf:12:fs.protected_fifos = 1\n"}
    sysctl vm.swappiness: {state: present, value: "10", lines: "vm.swappiness = 10\n", later: "/usr/lib/sysctl.d/10-x.conf:1:vm.swappiness=60\n/etc/sysctl.d/99-sysctl.conf:3:vm.swappiness=0xa\n"}
  resources: [{kind: sysctl, name: fs.protected_fifos, value: 2}, {kind: sysctl, name: vm.swappiness, value: 10}]
  plan: |
    Change: set fs.protected_fifos to 2
      after a boot: 1 by /usr/lib/sysctl.d/99-protect-links.conf:12 -> 2
      $ sysctl_save /etc/sysctl.d/zz-suil.conf fs.protected_fifos 2
a key that no file of suil can decide is named with its file and line:
  facts: {sysctl vm.x: {state: present, value: "2", lines: "vm.x = 2\n", later: "/etc/sysctl.d/zzz.conf:7:vm.x = 1\n"}}
  resources: [{kind: sysctl, name: vm.x, value: 2}]
  problem: |
    sysctl `vm.x`: the next boot resets it to 1
      note: /etc/sysctl.d/zzz.conf:7 is read after suil's files
      help: remove that line, or use a later file, such as `file = "/etc/sysctl.d/zzz.conf"`
a value is saved for the next boot only:
  facts: {sysctl vm.swappiness: {state: absent, lines: ""}}
  resources: [{kind: sysctl, name: vm.swappiness, value: 10, now: false}]
  plan: |
    Change: set vm.swappiness to 10
      saved: - -> 10
      $ sysctl_save /etc/sysctl.d/90-suil.conf vm.swappiness 10
the hostname of now and of the next boot are both set:
  facts: {hostname: {now: old, saved: web-1.example.com}}
  resources: [{kind: hostname, name: web-1.example.com}]
  plan: |
    Change: set the hostname to web-1.example.com
      now: old -> web-1.example.com
      $ hostname_set web-1.example.com
the old name goes from the line of the node in the file of hosts:
  facts: {hostname: {now: web-1, saved: web-1, hosts: "127.0.0.1 localhost\n127.0.1.1\told.example.com old\n"}}
  resources: [{kind: hostname, name: web-1}]
  plan: |
    Change: set the hostname to web-1
      /etc/hosts: 127.0.1.1 old.example.com old -> 127.0.1.1 web-1
      $ hostname_set web-1
a name that another line of the file of hosts has is well:
  facts: {hostname: {now: web-1, saved: web-1, hosts: "192.0.2.1 web-1\n127.0.1.1 other\n"}}
  resources: [{kind: hostname, name: web-1}]
  plan: ""
a hostname with an underscore is refused:
  resources: [{kind: hostname, name: web_1}]
  problem: |
    hostname `web_1`: this is not a valid hostname
      expected letters, digits and `-`, separated by dots, at most 64 characters
a time zone is a link, and a text where there is one:
  facts: {timezone Europe/Berlin: {link: /usr/share/zoneinfo/Etc/UTC, has_text: "yes", text: Etc/UTC, zone: "yes"}}
  resources: [{kind: timezone, name: Europe/Berlin}]
  plan: |
    Change: set the time zone to Europe/Berlin
      zone: Etc/UTC -> Europe/Berlin
      /etc/timezone: Etc/UTC -> Europe/Berlin
      $ timezone_set Europe/Berlin
a relative link is well:
  facts: {timezone Europe/Berlin: {link: ../usr/share/zoneinfo/Europe/Berlin, has_text: "no", text: "", zone: "yes"}}
  resources: [{kind: timezone, name: Europe/Berlin}]
  plan: ""
a time zone that the node does not have is a problem:
  facts: {timezone Europe/Berlni: {link: "", has_text: "no", text: "", zone: "no"}}
  resources: [{kind: timezone, name: Europe/Berlni}]
  problem: |
    timezone `Europe/Berlni`: the node has no /usr/share/zoneinfo/Europe/Berlni
      help: declare the package `tzdata` before it, or correct the name
tzdata of the same plan may bring the zone:
  family: alpine
  facts:
    package tzdata: {tool: apk, lines: ""}
    timezone Europe/Berlin: {link: "", has_text: "no", text: "", zone: "no"}
  resources: [{kind: package, name: tzdata}, {kind: timezone, name: Europe/Berlin}]
  plan: |
    Create: install tzdata
      tzdata: - -> installed
      $ package_change apk install - tzdata
    Change: set the time zone to Europe/Berlin (/usr/share/zoneinfo/Europe/Berlin must come with a package)
      zone: - -> Europe/Berlin
      $ timezone_set Europe/Berlin
a repository of apt has its key and its lists:
  resources:
    - {kind: repository, name: example, uris: "https://apt.example.com/debian", suites: bookworm, components: [main, contrib], key: "-----BEGIN PGP PUBLIC KEY BLOCK-----\nx\n"}
  plan: |
    Create: add repository example
      /etc/apt/keyrings/example.asc: - -> sha256 b2611765b776
      + Types: deb
      + URIs: https://apt.example.com/debian
      + Suites: bookworm
      + Components: main contrib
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
      > 131 bytes to the private folder
a repository of dnf is an ini file:
  family: redhat
  resources:
    - {kind: repository, name: example, uris: "https://rpm.example.com/el9", description: Example, trusted: true}
  plan: |
    Create: add repository example
      + [example]
      + name=Example
      + baseurl=https://rpm.example.com/el9
      + enabled=1
      + gpgcheck=0
      $ repository_keep /etc/yum.repos.d/example.repo
      $ part() (
      $ mkdir -p -- /etc/yum.repos.d
      $ cp -- "$1" /etc/yum.repos.d/example.repo.suil-new
      $ set -- /etc/yum.repos.d/example.repo.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/yum.repos.d/example.repo root root 0644
      $ )
      $ part "${1}"
      $ repository_lists dnf /etc/yum.repos.d/example.repo example
      $ repository_done
      > 80 bytes to the private folder
a repository that goes takes its key along:
  facts:
    path /etc/apt/keyrings/example.asc: {type: file, mode: "0644", uid: 0, gid: 0, owner: root, group: root}
    path /etc/apt/sources.list.d/example.sources: {type: file, mode: "0644", uid: 0, gid: 0, owner: root, group: root}
  resources: [{kind: repository, name: example, ensure: absent}]
  plan: |
    Remove: remove repository example
      /etc/apt/keyrings/example.asc ensure: a file -> absent
      /etc/apt/sources.list.d/example.sources ensure: a file -> absent
      $ repository_keep /etc/apt/keyrings/example.asc /etc/apt/sources.list.d/example.sources
      $ part() (
      $ at_path /etc/apt/keyrings/example.asc rm -f
      $ )
      $ part
      $ part() (
      $ at_path /etc/apt/sources.list.d/example.sources rm -f
      $ )
      $ part
      $ repository_done
a repository of apt needs suites:
  resources: [{kind: repository, name: example, uris: "https://apt.example.com/debian"}]
  problem: |
    repository `example`: `suites` is missing
      expected it for an apt repository
a kernel module is loaded now and at every boot:
  facts: {kernel_module br_netfilter: {loaded: "no", saved: "no"}, kernel_module loop: {loaded: "yes", saved: "yes"}, kernel_module floppy: {loaded: "yes", saved: "no"}}
  resources: [{kind: kernel_module, name: br_netfilter}, {kind: kernel_module, name: loop}, {kind: kernel_module, name: floppy, ensure: absent}]
  plan: |
    Change: load the kernel module br_netfilter
      loaded: no -> yes
      saved: no -> yes
      $ kernel_module_load br_netfilter now
    Remove: unload the kernel module floppy
      loaded: yes -> no
      $ kernel_module_unload floppy now
a mount is a line of fstab and mounted now:
  facts:
    mount /srv/my\040data: {now: "", saved: ""}
    mount /same: {now: "/dev/sdb1 /same ext4 rw,relatime 0 0", saved: "UUID=1\t/same  ext4 defaults"}
    mount /options: {now: "/dev/sdc1 /options ext4 rw 0 0", saved: "UUID=2 /options ext4 defaults 0 2"}
    mount /gone: {now: "/dev/sdd1 /gone ext4 rw 0 0", saved: ""}
  resources:
    - {kind: mount, name: /srv/my data, source: "nas:/vol", type: nfs, options: "ro,nofail"}
    - {kind: mount, name: /same, source: UUID=1, type: ext4}
    - {kind: mount, name: /options, source: UUID=2, type: ext4, options: noatime, pass: 2}
    - {kind: mount, name: /gone, ensure: absent}
  plan: |
    Create: mount /srv/my data
      /etc/fstab: - -> nas:/vol /srv/my\040data nfs ro,nofail 0 0
      mounted: no -> yes
      $ mount_set '/srv/my data' '/srv/my\040data' 'nas:/vol /srv/my\040data nfs ro,nofail 0 0'
    Change: mount /options (without the option `nofail`, the machine does not start if this device is missing)
      /etc/fstab: UUID=2 /options ext4 defaults 0 2 -> UUID=2 /options ext4 noatime 0 2
      $ mount_set /options /options 'UUID=2 /options ext4 noatime 0 2'
    Remove: unmount /gone
      mounted: yes -> no
      $ mount_remove /gone /gone
a mount of another source is unmounted and mounted anew, whatever fstab says:
  facts:
    mount /srv/share: {now: "/dev/sda1 /srv/share ext4 rw", root: /srv/old, same: "no", saved: "/srv/new /srv/share none bind 0 0"}
    mount /srv/moved: {now: "nas:/old /srv/moved nfs4 rw", root: /, same: "", saved: "nas:/old /srv/moved nfs defaults 0 0"}
    mount /srv/same: {now: "/dev/sda1 /srv/same ext4 rw", root: /srv/new, same: "yes", saved: "/srv/new /srv/same none bind 0 0"}
  resources:
    - {kind: mount, name: /srv/share, source: /srv/new, type: none, options: bind}
    - {kind: mount, name: /srv/moved, source: "nas:/new", type: nfs}
    - {kind: mount, name: /srv/same, source: /srv/new, type: none, options: bind}
  plan: |
    Change: unmount the old source and mount /srv/share
      mounted: /dev/sda1[/srv/old] -> /srv/new
      $ mount_anew /srv/share /srv/share '/srv/new /srv/share none bind 0 0'
    Change: unmount the old source and mount /srv/moved
      /etc/fstab: nas:/old /srv/moved nfs defaults 0 0 -> nas:/new /srv/moved nfs defaults 0 0
      mounted: nas:/old -> nas:/new
      $ mount_anew /srv/moved /srv/moved 'nas:/new /srv/moved nfs defaults 0 0'
a mount without the options of its line is mounted with them:
  facts:
    mount /srv: {now: "tmpfs /srv tmpfs rw,relatime", saved: "tmpfs /srv tmpfs noexec 0 0"}
  resources: [{kind: mount, name: /srv, source: tmpfs, type: tmpfs, options: noexec}]
  plan: |
    Change: mount /srv
      options of the mount: - -> noexec
      $ mount_set /srv /srv 'tmpfs /srv tmpfs noexec 0 0'
a mount without a source is refused:
  resources: [{kind: mount, name: /srv, type: ext4}]
  problem: |
    mount `/srv`: `source` is missing
      expected `source = "…"`
a locale is generated and made the system's:
  facts:
    locale de_DE.UTF-8: {lang: C.UTF-8, have: "C\nPOSIX\nC.utf8"}
  resources: [{kind: locale, name: de_DE.UTF-8}]
  plan: |
    Change: set the locale to de_DE.UTF-8
      generated: no -> yes
      LANG: C.UTF-8 -> de_DE.UTF-8
      $ locale_set de_DE.UTF-8 /etc/default/locale
a locale is generated by the name that the system knows:
  facts:
    locale en_US.utf8: {lang: C.UTF-8, have: "C\nC.utf8"}
  resources: [{kind: locale, name: en_US.utf8}]
  plan: |
    Change: set the locale to en_US.utf8
      generated: no -> yes
      LANG: C.UTF-8 -> en_US.utf8
      $ locale_set en_US.UTF-8 /etc/default/locale
a locale that is there in its other spelling is left alone:
  family: redhat
  facts:
    locale en_US.UTF-8: {lang: "\"en_US.UTF-8\"", have: "C\nen_US.utf8"}
  resources: [{kind: locale, name: en_US.UTF-8}]
  plan: ""
swap is a mount without a path:
  facts:
    swap /swapfile: {now: "no", saved: ""}
    swap UUID=7: {now: "yes", saved: "UUID=7 swap swap sw 0 0"}
    swap /old: {now: "yes", saved: "/old none swap sw"}
  resources:
    - {kind: mount, name: none, source: /swapfile, type: swap}
    - {kind: mount, name: none, source: UUID=7, type: swap}
    - {kind: mount, name: none, source: /old, type: swap, ensure: absent}
  plan: |
    Create: use the swap /swapfile
      /etc/fstab: - -> /swapfile none swap sw 0 0
      used: no -> yes
      $ swap_on /swapfile
      $ swap_save /swapfile '/swapfile none swap sw 0 0'
    Remove: remove the swap /old
      /etc/fstab: /old none swap sw -> -
      used: yes -> no
      $ swap_off /old
      $ swap_save /old
swap with a path is refused:
  resources: [{kind: mount, name: /swapfile, source: /swapfile, type: swap}]
  problem: |
    mount `/swapfile`: swap does not have a path
      expected `mount("none", type = "swap", source = …)`
a module that is a part of the kernel is loaded, and cannot be unloaded:
  facts:
    kernel_module tun: {loaded: built-in, saved: "yes"}
    kernel_module veth: {loaded: built-in, saved: "no"}
  resources: [{kind: kernel_module, name: tun}, {kind: kernel_module, name: veth, ensure: absent}]
  problem: |
    kernel_module `veth`: it is built into the node's kernel and cannot be unloaded
      help: remove it from the data, or set `now = False` to remove only its file
a job on a node without any cron daemon is refused, unless a package brings one:
  facts:
    path /usr/sbin/crond: {type: missing}
    cron_daemon -: {daemon: missing}
  resources: [{kind: cron, name: backup, schedule: "@daily", command: "true"}]
  problem: |
    cron `backup`: the node has no cron daemon, so the job would never run
      help: install one, for example with `packages.install: [cron]`, or declare a timer instead
a key at an address is compared by its fingerprint:
  facts:
    path /etc/apt/keyrings/same.asc: {type: file, mode: "0644", uid: 0, gid: 0, owner: root, group: root, size: 3, sha256: abc, content: "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmDMEayzA7RYJKwYBBAHaRw8BAQdADmlZQonnonzMd1z0XjzhQ6it036TdzGhyxTS\nGAF+EtK0HkV4YW1wbGUgPHBhY2thZ2VzQGV4YW1wbGUuY29tPoiQBBMWCAA4FiEE\n1CWoGs34Aj6SBETOgpKu8l6SJOIFAmsswO0CGwMFCwkIBwIGFQoJCAsCBBYCAwEC\nHgECF4AACgkQgpKu8l6SJOIXpQEAoUs5FyHAzqr1APpMyMErpOJrpUfZBZR9mi/d\nYFDwKRUA/jWYE/UdGvKC20dcBrygNwvmS53dl8pIPgkbnRRTtCIF\n=QQCl\n-----END PGP PUBLIC KEY BLOCK-----\n"}
    path /etc/apt/sources.list.d/same.sources: {type: file, mode: "0644", uid: 0, gid: 0, owner: root, group: root, size: 3, sha256: e9f7ae635c371a8193812a6ebb21e7d95390201d07a9bbb9633ca38a9ee1778a}
    path /etc/apt/keyrings/other.asc: {type: file, mode: "0644", uid: 0, gid: 0, owner: root, group: root, size: 3, sha256: abc, content: "not a key"}
    path /etc/apt/sources.list.d/other.sources: {type: file, mode: "0644", uid: 0, gid: 0, owner: root, group: root, size: 3, sha256: 8e010cdb7a0f9f5e3b3365b097263bae025b8f021d93fd76f271b0e75776ea74}
  resources:
    - {kind: repository, name: same, uris: "https://apt.example.com/debian", suites: bookworm, key: "https://apt.example.com/key.asc", fingerprint: "D425 A81A CDF8 023E 9204  44CE 8292 AEF2 5E92 24E2"}
    - {kind: repository, name: other, uris: "https://apt.example.com/debian", suites: bookworm, key: "https://apt.example.com/key.asc", fingerprint: d425a81acdf8023e920444ce8292aef25e9224e2}
  plan: |
    Change: change repository other
      /etc/apt/keyrings/other.asc fingerprint: none -> D425A81ACDF8023E920444CE8292AEF25E9224E2 from https://apt.example.com/key.asc
      $ repository_keep /etc/apt/keyrings/other.asc /etc/apt/sources.list.d/other.sources
      $ part() (
      $ mkdir -p -- /etc/apt/keyrings
      $ cp -- "$1" /etc/apt/keyrings/other.asc.suil-new
      $ set -- /etc/apt/keyrings/other.asc.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/apt/keyrings/other.asc root root 0644
      $ )
      $ part "${1}"
      $ repository_lists apt /etc/apt/sources.list.d/other.sources other
      $ repository_done
      > a download to the private folder
an alternative needs a program that is registered, or a link:
  facts:
    alternative editor: {path: /bin/nano, known: "yes"}
    alternative pager: {path: /usr/bin/less, known: "yes"}
    alternative java: {path: "", known: "no"}
  resources:
    - {kind: alternative, name: editor, path: /usr/bin/vim.basic}
    - {kind: alternative, name: pager, path: /usr/bin/less}
    - {kind: alternative, name: java, path: /opt/java/bin/java, link: /usr/bin/java}
  plan: |
    Change: use /usr/bin/vim.basic as editor
      path: /bin/nano -> /usr/bin/vim.basic
      $ alternative_set editor /usr/bin/vim.basic
    Change: use /opt/java/bin/java as java
      path: - -> /opt/java/bin/java
      $ alternative_set java /opt/java/bin/java /usr/bin/java 50
an alternative that nobody registered is refused:
  facts: {alternative editor: {path: /bin/nano, known: "no"}}
  resources: [{kind: alternative, name: editor, path: /opt/vim}]
  problem: |
    alternative `editor`: no package has registered /opt/vim for it
      expected a program that `update-alternatives --display` lists
      help: declare its package before it, or give `link`, such as `link = "/usr/bin/editor"`
forwarding stays on for containers:
  facts:
    sysctl net.ipv4.ip_forward: {state: present, value: "1", bridge: docker0}
  resources: [{kind: sysctl, name: net/ipv4/ip_forward, value: 0}]
  problem: |
    sysctl `net/ipv4/ip_forward`: 0 would cut off the containers behind docker0
      note: Docker and Podman set it to 1 again when they start
      help: remove the key from the data of this node. With `hardening`, skip the rule `forwarding`
