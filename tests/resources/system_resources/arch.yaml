pacman installs and removes packages:
  family: arch
  facts:
    package vim: {tool: pacman, lines: ""}
    package curl: {tool: pacman, lines: "curl\t8.9.1-1\n", there: dependency}
    package telnet: {tool: pacman, lines: "telnet\t2:1.2-1\n"}
    package nano: {tool: pacman, lines: "nano\t8.1-1\n"}
  resources:
    - {kind: package, name: vim}
    - {kind: package, name: curl, version: "8.9*"}
    - {kind: package, name: telnet, version: "1.2"}
    - {kind: package, name: nano, ensure: purged}
  plan: |
    Change: install vim; keep curl; purge nano
      vim: - -> installed
      curl: 8.9.1-1, only as a dependency -> installed for itself
      nano: 8.1-1 -> -
      $ package_together pacman install - vim -- keep - curl -- purge - nano
a package in IgnorePkg keeps its version:
  family: arch
  facts: {package linux: {tool: pacman, lines: "linux\t6.10.1-1\n", held: "yes"}}
  resources: [{kind: package, name: linux, version: "6.11"}]
  problem: |
    package `linux`: it is held at 6.10.1-1 on the node and cannot become 6.11
      help: release it on the node (`IgnorePkg` in /etc/pacman.conf), or set `allow = ["held"]`
a repository of pacman is a section of its configuration:
  family: arch
  facts: {path /etc/pacman.conf: {type: file, mode: "0644", uid: 0, gid: 0, owner: root, group: root, size: 10, sha256: 8c80bb9df2c1fc2250582a4a87ae35142381f806924877e039ea9ffd1d1eeea0, content: "[options]\n"}}
  resources:
    - {kind: repository, name: example, uris: "https://repo.example.com/$repo/$arch", trusted: true}
  plan: |
    Create: add repository example
      + [options]
      + # BEGIN repository example
      + [example]
      + SigLevel = Optional TrustAll
      + Server = https://repo.example.com/$repo/$arch
      + # END repository example
      $ repository_keep /etc/pacman.conf
      $ part() (
      $ mkdir -p -- /etc
      $ cp -- "$1" /etc/pacman.conf.suil-new
      $ set -- /etc/pacman.conf.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ unchanged /etc/pacman.conf 8c80bb9df2c1fc2250582a4a87ae35142381f806924877e039ea9ffd1d1eeea0
      $ put_file "$1" /etc/pacman.conf - - -
      $ )
      $ part "${1}"
      $ repository_lists pacman /etc/pacman.conf example
      $ repository_done
      > 147 bytes to the private folder
