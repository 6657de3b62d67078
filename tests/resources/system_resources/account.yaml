a user is made with what is told of it, and the hash goes by an upload:
  resources:
    - {kind: group, name: admins, gid: 4000}
    - {kind: user, name: jane, uid: 4001, groups: [admins, sudo], shell: /bin/bash, comment: "Jane O'Hara", password: "$6$salt$hash"}
  plan: |
    Create: create group admins
      gid: - -> 4000
      $ group_set admins 4000 no
    Create: create user jane
      uid: - -> 4001
      groups: - -> admins, sudo
      comment: - -> Jane O'Hara
      shell: - -> /bin/bash
      $ user_set jane uid=4001 groups=admins,sudo 'comment=Jane O'\''Hara' shell=/bin/bash create_home=yes
    Change: set the password of jane
      password: - -> sha256 d722f0abfd85
      $ user_password "$1"
      > 18 bytes to the private folder
a system user has no home by default:
  resources: [{kind: user, name: app, system: true, group: app, home: /srv/app}]
  plan: |
    Create: create user app
      group: - -> app
      home: - -> /srv/app
      $ user_set app group=app home=/srv/app system=yes create_home=no
only what differs is changed, and other groups are kept:
  facts:
    user jane: {state: present, source: files, uid: 4001, gid: 4001, group: jane, groups: "audio\nsudo", comment: Jane, home: /home/jane, shell: /bin/sh, password: x}
  resources: [{kind: user, name: jane, uid: 4001, group: "4001", groups: [sudo, admins, jane], shell: /bin/bash, home: /home/jane}]
  plan: |
    Change: change user jane
      groups: audio, sudo -> audio, sudo, admins, jane
      shell: /bin/sh -> /bin/bash
      $ user_set jane groups=sudo,admins,jane shell=/bin/bash
groups that are not named go where only the named ones may stay:
  facts:
    user jane: {state: present, source: files, uid: 4001, gid: 4001, group: jane, groups: "audio\nsudo", home: /home/jane, shell: /bin/sh, password: x}
  resources: [{kind: user, name: jane, groups: [sudo], only_groups: true}]
  plan: |
    Change: change user jane
      groups: audio, sudo -> sudo
      $ user_set jane groups=sudo only_groups=yes
a user leaves the groups that are ruled out, and stays in all others:
  facts:
    user jane: {state: present, source: files, uid: 4001, gid: 4001, group: jane, groups: "audio\nsudo", home: /home/jane, shell: /bin/sh, password: x}
    user john: {state: present, source: files, uid: 4002, gid: 4002, group: john, groups: "sudo", home: /home/john, shell: /bin/sh, password: x}
    user jim: {state: present, source: files, uid: 4003, gid: 4003, group: jim, groups: "audio", home: /home/jim, shell: /bin/sh, password: x}
  resources:
    - {kind: user, name: jane, groups: [adm], not_groups: [sudo, wheel]}
    - {kind: user, name: john, not_groups: [sudo]}
    - {kind: user, name: jim, not_groups: [sudo]}
    - {kind: user, name: new, not_groups: [sudo]}
  plan: |
    Change: change user jane
      groups: audio, sudo -> audio, adm
      $ user_set jane groups=adm not_groups=sudo,wheel
    Change: change user john
      groups: sudo -> 
      $ user_set john not_groups=sudo
    Create: create user new
      $ user_set new create_home=yes
a group cannot be wanted and ruled out:
  resources: [{kind: user, name: jane, groups: [sudo], not_groups: [sudo]}]
  problem: |
    user `jane`: `sudo` is in `groups` and in `not_groups`
      expected it in one of them
the password is compared by its digest:
  facts:
    user same: {state: present, source: files, password: other}
    user jane: {state: present, source: files, password: bb7208bc9b5d7c04f1236a82a0093a5e33f40423d5ba8d4266f7092c3ba43b62}
  user: jane
  resources: [{kind: user, name: jane, password: "!"}, {kind: user, name: same, password: "!"}]
  plan: |
    Change: set the password of same
      password: another one -> sha256 bb7208bc9b5d
      $ user_password "$1"
      > 7 bytes to the private folder
a password that cannot be read is unknown:
  facts: {user jane: {state: present, source: files, password: unreadable}}
  resources: [{kind: user, name: jane, password: "!"}]
  problem: |
    user `jane`: its state is unknown
      note: the node reported: /etc/shadow cannot be read
a password that is no hash is refused:
  resources: [{kind: user, name: jane, password: "secret"}]
  problem: |
    user `jane`: `password` is not a hash
      expected a hash as `openssl passwd -6` prints it, `!` or `*`
      help: for the password itself, use `plain_password`
a user is removed and the login user guards the access:
  facts: {user deploy: {state: present, source: files, uid: 1001, home: /home/deploy}}
  user: deploy
  resources: [{kind: user, name: deploy, ensure: absent, remove_home: true}, {kind: user, name: nobody-here, ensure: absent}]
  plan: |
    Remove: remove user deploy (guards access)
      uid: 1001 -> -
      home: /home/deploy -> -
      $ user_remove deploy yes
a user of a directory is there, with groups of any name:
  facts:
    user jane: {state: present, source: directory, uid: 1834201105, gid: 1834200513, group: "EXAMPLE\\domain users", home: /home/jane, shell: /bin/bash, id: "uid=1834201105(jane) gid=1834200513(EXAMPLE\\domain users) groups=1834200513(EXAMPLE\\domain users),998(wheel)", password: unreadable}
  resources: [{kind: user, name: jane, groups: [wheel]}]
  plan: ""
a user of a directory is not changed:
  facts:
    user jane: {state: present, source: directory, uid: 1834201105, gid: 1834200513, group: users, home: /home/jane, shell: /bin/bash, password: unreadable}
  resources: [{kind: user, name: jane, shell: /bin/sh}]
  problem: |
    user `jane` comes from a directory service (LDAP, SSSD or similar) and differs from the declaration
      help: change it in the directory service, or remove the attribute that differs from the data
a group gets its number and its members:
  facts:
    group a: {state: present, source: files, gid: 100, members: "yan,xia"}
    group b: {state: present, source: files, gid: 101, members: "xia"}
    group gone: {state: present, source: files, gid: 102, members: ""}
  resources:
    - {kind: group, name: a, gid: 100, members: [xia, yan]}
    - {kind: group, name: b, gid: 200, members: [yan]}
    - {kind: group, name: gone, ensure: absent}
    - {kind: group, name: new, system: true}
  plan: |
    Change: change group b
      gid: 101 -> 200
      members: xia -> yan
      $ group_set b 200 no yan
    Remove: remove group gone
      gid: 102 -> -
      $ group_remove gone
    Create: create group new
      $ group_set new '' yes
names that break the files of accounts are refused:
  resources: [{kind: user, name: "a:b"}]
  problem: |
    user `a:b`: this is not a valid account name
      expected at most 32 letters, digits, `_`, `-` and `.`, beginning with a letter
a comment with a colon is refused:
  resources: [{kind: user, name: jane, comment: "a:b"}]
  problem: |
    user `jane`: `comment` contains a colon
      expected text without colons
the home of a user moves with its content:
  facts:
    user anna: {state: present, source: files, uid: 1001, gid: 1001, group: anna, groups: "", home: /home/anna, home_folder: "yes", new_home: missing}
    user bob: {state: present, source: files, uid: 1002, gid: 1002, group: bob, groups: "", home: /home/bob, home_folder: "yes", new_home: 1002}
    user eve: {state: present, source: files, uid: 1003, gid: 1003, group: eve, groups: "", home: /home/eve, home_folder: "no"}
    user app: {state: present, source: files, uid: 998, gid: 998, group: app, groups: "", home: /var/lib/app, home_folder: "yes", new_home: missing}
  resources:
    - {kind: user, name: anna, home: /srv/home/anna}
    - {kind: user, name: bob, home: /srv/home/bob}
    - {kind: user, name: eve}
    - {kind: user, name: app, home: /srv/app, system: true}
  plan: |
    Change: change user anna
      home: /home/anna -> /srv/home/anna
      home folder: /home/anna -> moved to /srv/home/anna with its content
      $ user_set anna home=/srv/home/anna
    Change: change user bob
      home: /home/bob -> /srv/home/bob
      home folder: - -> /srv/home/bob exists, and gets the SSH keys of /home/bob
      $ user_set bob home=/srv/home/bob
    Change: change user eve
      home folder: - -> /home/eve is made
      $ user_set eve make_home=yes
    Change: change user app
      home: /var/lib/app -> /srv/app
      $ user_set app home=/srv/app keep_home=yes
a new home that belongs to another user is refused before anything changes:
  facts:
    user anna: {state: present, source: files, uid: 1001, gid: 1001, group: anna, groups: "", home: /home/anna, home_folder: "yes", new_home: 1002}
    user eve: {state: present, source: files, uid: 1003, gid: 1003, group: eve, groups: "", home: /home/eve, home_folder: "yes", new_home: home of root}
  resources: [{kind: user, name: anna, home: /home/bob}, {kind: user, name: eve, home: /root}]
  problem: |
    user `anna`: the new home `/home/bob` belongs to the user with uid 1002
      note: nothing was changed
      help: try `chown -R anna /home/bob` on the node, or use another path
    user `eve`: the new home `/root` is the home of root
      note: nothing was changed
      help: use another path: the SSH keys there also give access to the other account
a login shell that the node does not have is a problem:
  facts:
    user anna: {state: present, source: files, uid: 1001, group: anna, groups: "", home: /home/anna, shell: /bin/bash, shell_file: missing}
    user bob: {state: absent, shell_file: other}
    user off: {state: absent, shell_file: missing}
  resources:
    - {kind: user, name: anna, shell: /usr/bin/zsh}
    - {kind: user, name: bob, shell: /etc/passwd}
    - {kind: user, name: "off", shell: /sbin/nologin}
  problem: |
    user `anna`: the node has no login shell `/usr/bin/zsh`
      note: sshd refuses a user whose login shell cannot run
      help: install the package that provides it, for example with `packages.install: [zsh]`, or use another shell
    user `bob`: the login shell `/etc/passwd` is not an executable program
      note: sshd refuses a user whose login shell cannot run
      help: use another shell, such as `/bin/bash`
a login shell that a package of the plan brings is looked for when the user changes:
  facts:
    package zsh: {tool: apt, lines: ""}
    user anna: {state: present, source: files, uid: 1001, group: anna, groups: "", home: /home/anna, shell: /bin/bash, shell_file: missing}
  resources: [{kind: package, name: zsh}, {kind: user, name: anna, shell: /usr/bin/zsh}]
  plan: |
    Create: install zsh
      zsh: - -> installed
      $ package_change apt install - zsh
    Change: change user anna (/usr/bin/zsh must come with an earlier operation)
      shell: /bin/bash -> /usr/bin/zsh
      $ user_set anna shell=/usr/bin/zsh
a user whose removal failed is let in again:
  facts:
    user anna: {state: present, source: files, uid: 1001, group: anna, groups: "", home: /home/anna, shell: /bin/bash, locked: "yes"}
  resources: [{kind: user, name: anna}]
  plan: |
    Change: change user anna
      login: locked by a removal that failed -> open
      $ user_set anna unlock=yes
the home folder that an earlier account left belongs to the new one:
  facts:
    user anna: {state: absent, old_home: "1004"}
    user bob: {state: absent, old_home: "0"}
    user app: {state: absent, old_home: "1004"}
  resources: [{kind: user, name: anna}, {kind: user, name: bob}, {kind: user, name: app, system: true}]
  plan: |
    Create: create user anna
      home folder: exists, of the user with the number 1004 -> belongs to anna
      $ user_set anna create_home=yes
    Create: create user bob
      $ user_set bob create_home=yes
    Create: create user app
      $ user_set app system=yes create_home=no
an account ends on a day, its password has an age, and the node makes its SSH key:
  facts:
    user jane: {state: present, source: files, uid: 4001, home: /home/jane, expires: "20000", password_days: "99999", ssh_key: "no"}
    user same: {state: present, source: files, uid: 4002, home: /home/same, expires: "", password_days: "90", ssh_key: "yes"}
  resources:
    - {kind: user, name: jane, expires: "2030-12-31", password_days: 90, create_ssh_key: true}
    - {kind: user, name: same, expires: never, password_days: 90, create_ssh_key: true}
    - {kind: user, name: new, expires: "2030-12-31", password_days: 99999, create_ssh_key: true}
  plan: |
    Change: change user jane
      expires: 2024-10-04 -> 2030-12-31
      password_days: no limit -> 90
      ssh_key: - -> made on the node
      $ user_set jane expires=22279 password_days=90 ssh_key=yes
    Create: create user new
      expires: - -> 2030-12-31
      password_days: - -> no limit
      ssh_key: - -> made on the node
      $ user_set new expires=22279 password_days=99999 ssh_key=yes create_home=yes
limits that cannot be read are unknown:
  facts: {user jane: {state: present, source: files, expires: unreadable, password_days: unreadable}}
  resources: [{kind: user, name: jane, expires: never}]
  problem: |
    user `jane`: its state is unknown
      note: the node reported: /etc/shadow cannot be read
a day that is no date is refused:
  resources: [{kind: user, name: jane, expires: "31.12.2030"}]
  problem: |
    user `jane`: `expires` is `31.12.2030`
      expected a date such as `2030-12-31`, or `never`
