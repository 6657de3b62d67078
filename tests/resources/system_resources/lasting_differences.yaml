a key counts only in a file that sshd reads:
  facts:
    authorized_keys anna: {account: present, home: /a, content: &key ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f, key_files: "/k/anna\tAAAAother \n/k/all\t"}
    authorized_keys ben: {account: present, home: /b, content: *key, key_files: "/k/ben\tAAAAother AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f "}
    authorized_keys cleo: {account: present, home: /c/, content: *key, key_files: "/k/cleo\t\n/c/.ssh/authorized_keys\t"}
    authorized_keys dan: {account: present, home: /d, content: *key, key_files: ""}
  resources:
    - {kind: authorized_key, name: anna, key: *key}
    - {kind: authorized_key, name: ben, key: *key}
    - {kind: authorized_key, name: cleo, key: *key}
    - {kind: authorized_key, name: dan, key: *key}
  lasting: |
    authorized_key `anna: ssh-ed25519 …FxgZGhscHR4f`: sshd reads only /k/anna, /k/all
      help: add `.ssh/authorized_keys` to `AuthorizedKeysFile` and reload sshd, or put the key into that file
an absent key is in no file that sshd reads:
  facts:
    authorized_keys anna: {account: present, home: /a, key_files: "/a/.ssh/authorized_keys\t\n/a/.ssh/authorized_keys2\tAAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f "}
    authorized_keys ben: {account: present, home: /b, key_files: "/k/ben\tAAAAother "}
  resources:
    - {kind: authorized_key, name: anna, key: *key, ensure: absent}
    - {kind: authorized_key, name: ben, key: *key, ensure: absent}
  lasting: |
    authorized_key `anna: ssh-ed25519 …FxgZGhscHR4f`: sshd still finds it in /a/.ssh/authorized_keys2
      help: remove it from that file
the last line of ufw decides about a key after a boot:
  facts:
    sysctl net.a: {state: present, value: "1", ufw: &ufw "/u:1:net/a=1\n/u:2:net/b=0\n/u:3:net/a=0\n/u:4:net/b=1\n/u:5:net/c=0\n"}
    sysctl net.b: {state: present, value: "1", ufw: *ufw}
    sysctl net.c: {state: present, value: "1", ufw: *ufw}
  resources: [{kind: sysctl, name: net.a, value: 1}, {kind: sysctl, name: net.b, value: 1}, {kind: sysctl, name: net.c, ensure: absent}]
  lasting: |
    sysctl `net.a`: ufw sets it to 0 at boot
      note: /u:3 is read after suil's files
      help: remove that line
a job needs a daemon that runs:
  facts:
    cron_daemon -: {daemon: present, fault: "`cron.service` does not run"}
  resources: [{kind: cron, name: a, schedule: "@daily", command: a}]
  lasting: |
    cron jobs may not run: `cron.service` does not run
      help: list it in `services.units`: as `enabled`, or as `disabled` if no job should run
