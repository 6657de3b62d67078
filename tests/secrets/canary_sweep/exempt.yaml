# The sweep searches for every secret except these. An explicit `mode` and the arguments of the user's own command are exempt too:
# the sweep removes `mode` from its examples, and puts a secret into a variable of a command.

arguments of the user's own command: [container.command]

the names of accounts, which all users can look up:
  [owner, group, groups, not_groups, initial_group, user, members, user.comment, user.home, user.shell, user.initial_shell]

paths on the node:
  [path, ready.path, cwd, creates, link.target, link.release, alternative.link, archive.source, archive.only, directory.only, file.source,
   package.source, python_environment.requirements, release.source, release.links, release.migration_paths, old_releases.current,
   sysctl.file, user.not_groups_if, cron.ansible_file, mount.source, mount.replaces, volume.devices]

the names of software and its versions:
  [package.version, package.instead, release.version, checkout.revision, container.image, container.volumes, container.networks,
   repository.suites, repository.components, repository.architectures, repository.key_name]

labels that programs show to all users:
  [name, timer.description, repository.description, cron.ansible_name, filesystem.label]

the names of objects in a database: [database.encoding, database.collation, database.extensions, database_user.host, grant.on, grant.to]

settings of the kernel, which all users can read:
  [mount.type, filesystem.type, filesystem.options, swap.size, swap.options, volume.size, selinux_label.type, selinux_label.instead,
   selinux_label.over, selinux_port.type, selinux_port.instead]
