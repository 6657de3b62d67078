before: |
  echo 'deb [arch=all signed-by=/usr/share/keyrings/acme.gpg] file:/srv/repo/ stable main' >/etc/apt/sources.list.d/acme.list
whole: apt-get --print-uris update
steps:
  - data: "{modules: [packages], packages: {repositories: [{name: acme, uris: ['file:/srv/repo'], absent: yes}]}}"
    fails: ["`acme` is also defined in /etc/apt/sources.list.d/acme.list:1"]
  - data: |
      modules: [packages]
      packages:
        repositories: [{name: acme, uris: ['file:/srv/repo'], suites: [stable], components: [main], key: "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nAAAA\n-----END PGP PUBLIC KEY BLOCK-----\n"}]
    fails: ["`acme` has a different signing key in /etc/apt/sources.list.d/acme.list:1"]
  - run: |
      cd /etc/apt/sources.list.d; rm acme.list
      printf '# By hand\nTypes: deb\nURIs: file:/srv/repo\nSuites: old stable\nComponents: main\nSigned-By: /usr/share/keyrings/acme.gpg\n' >other.sources
    fails: ["`acme` has a different signing key in /etc/apt/sources.list.d/other.sources:3"]
  - run: rm /etc/apt/sources.list.d/other.sources
    data: "{modules: [packages], packages: {install: [fleet-tool], repositories: [{name: acme, uris: ['file:/srv/repo'], absent: yes}]}}"
    holds: has ii dpkg -l fleet-tool
  - run: "printf 'Package: fleet-tool\\nPin: version 1.1\\nPin-Priority: 1001\\n' >/etc/apt/preferences.d/hand"
    data: "{modules: [packages], packages: {versions: {fleet-tool: '1.0'}}}"
    fails: ["`fleet-tool` is `1.1`, not `1.0`, because of /etc/apt/preferences.d/hand:1"]
  - run: sed -i s/fleet-tool/other/ /etc/apt/preferences.d/hand
    holds: lacks 'Inst fleet-tool' apt-get -s upgrade
