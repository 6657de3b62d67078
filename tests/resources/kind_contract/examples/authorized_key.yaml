node: accounts
before: |
  rm -rf /home/anna/.ssh && install -d -m 700 -o anna /home/anna/.ssh
  install -m 600 -o anna /root/.ssh/authorized_keys /home/anna/.ssh/
attributes: {name: anna, key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f one}
holds: has ' one (ED25519)' ssh-keygen -lf /home/anna/.ssh/authorized_keys
changes:
  key: {to: no-pty ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f two, shown: two, holds: has ' two (ED25519)' ssh-keygen -lf /home/anna/.ssh/authorized_keys}
  ensure: {to: absent, shown: remove, holds: cmp /root/.ssh/authorized_keys /home/anna/.ssh/authorized_keys}
texts:
  key: {to: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f {text}", holds: is "$TEXT" sh -c 'tail -n 1 /home/anna/.ssh/authorized_keys | cut -d " " -f 3-'}
in_the_way: {path: /home/anna/.ssh/authorized_keys}
failure: {before: read_only /home/anna/.ssh, with: {key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f two}, after: umount /home/anna/.ssh}
revoked: a key that has left the data must not log in until somebody prunes
gone: cmp /root/.ssh/authorized_keys /home/anna/.ssh/authorized_keys
