about: who is no administrator any more leaves the group into which `admin` had put them, and nobody else does
config:
  users:
    - {name: erika, groups: [adm], admin: no}
    - {name: operator, groups: [sudo]}
    - {name: kim, admin: no}
facts:
  - user erika: {groups: [adm, sudo], shell: /bin/bash}
  - user operator: {groups: [sudo], shell: /bin/bash}
  - user kim: {groups: [sudo], shell: /bin/bash}
  - sudoer erika: {rule: "erika ALL=(ALL:ALL) NOPASSWD: ALL"}
resources:
  - user erika: {groups: [adm], not_groups: [sudo], not_groups_if: /etc/sudoers.d/erika}
  - sudoer erika: {ensure: absent}
  - user operator: {groups: [sudo]}
  - sudoer operator: {ensure: absent}
  - user kim: {groups: [], not_groups: [sudo], not_groups_if: /etc/sudoers.d/kim}
  - sudoer kim: {ensure: absent}
  - in_force users who are no administrators
operations:
  - change user erika
  - remove /etc/sudoers.d/erika
