zypper changes packages that the database of rpm lists:
  family: suse
  facts:
    package vim: {tool: rpm, lines: ""}
    package curl: {tool: rpm, lines: "=\tcurl\t0\t8.6.0\t1.1\tx86_64\n"}
    package telnet: {tool: rpm, lines: "=\ttelnet\t0\t1.2\t1.1\tx86_64\n"}
  resources:
    - {kind: package, name: vim}
    - {kind: package, name: curl, version: "8.6*"}
    - {kind: package, name: telnet, ensure: absent}
  plan: |
    Change: install vim; remove telnet
      vim: - -> installed
      telnet: 1.2-1.1 -> -
      $ package_together zypper install - vim -- remove - telnet
a package with a lock of zypper stays as it is:
  family: suse
  facts: {package curl: {tool: rpm, lines: "=\tcurl\t0\t8.6.0\t1.1\tx86_64\n", held: "yes"}}
  resources: [{kind: package, name: curl, version: "8.7"}]
  problem: |
    package `curl`: it is held at 8.6.0-1.1 on the node and cannot become 8.7
      help: release it on the node (`zypper removelock`), or set `allow = ["held"]`
a repository of zypper is an ini file that is refreshed by itself:
  family: suse
  resources:
    - {kind: repository, name: example, uris: "https://rpm.example.com/leap", key: "-----BEGIN PGP PUBLIC KEY BLOCK-----\nx\n"}
  plan: |
    Create: add repository example
      /etc/pki/rpm-gpg/RPM-GPG-KEY-example: - -> sha256 b2611765b776
      + [example]
      + name=example
      + baseurl=https://rpm.example.com/leap
      + enabled=1
      + gpgcheck=1
      + gpgkey=file:///etc/pki/rpm-gpg/RPM-GPG-KEY-example
      + autorefresh=1
      $ repository_keep /etc/pki/rpm-gpg/RPM-GPG-KEY-example /etc/zypp/repos.d/example.repo
      $ part() (
      $ mkdir -p -- /etc/pki/rpm-gpg
      $ cp -- "$1" /etc/pki/rpm-gpg/RPM-GPG-KEY-example.suil-new
      $ set -- /etc/pki/rpm-gpg/RPM-GPG-KEY-example.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/pki/rpm-gpg/RPM-GPG-KEY-example root root 0644
      $ )
      $ part "${1}"
      $ part() (
      $ mkdir -p -- /etc/zypp/repos.d
      $ cp -- "$1" /etc/zypp/repos.d/example.repo.suil-new
      $ set -- /etc/zypp/repos.d/example.repo.suil-new
      $ staged=$1
      $ trap 'rm -f -- "$staged"' EXIT
      $ trap 'exit 1' HUP INT TERM
      $ put_file "$1" /etc/zypp/repos.d/example.repo root root 0644
      $ )
      $ part "${2}"
      $ repository_lists zypper /etc/zypp/repos.d/example.repo example
      $ repository_done
      > 39 bytes to the private folder
      > 146 bytes to the private folder
an RSA key is for apk only:
  family: suse
  resources: [{kind: repository, name: example, uris: "https://rpm.example.com", key: "-----BEGIN PUBLIC KEY-----\nx\n"}]
  problem: |
    repository `example`: `key` is an RSA key, which only apk uses
      expected the text of an armored PGP public key
