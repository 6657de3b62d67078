load("@stock//packages/code/script.star", "assign")

# The packages with the tools of each type.
TOOLS = {"xfs": "xfsprogs", "btrfs": "btrfs-progs", "vfat": "dosfstools"}

NFS = {"debian": "nfs-kernel-server", "redhat": "nfs-utils", "suse": "nfs-kernel-server"}

# The packages that mount the shares of other hosts.
CLIENTS = {
    "debian": {"nfs": "nfs-common", "nfs4": "nfs-common", "cifs": "cifs-utils"},
    "redhat": {"nfs": "nfs-utils", "nfs4": "nfs-utils", "cifs": "cifs-utils"},
    "suse": {"nfs": "nfs-client", "nfs4": "nfs-client", "cifs": "cifs-utils"},
}
ZRAM = {"debian": "systemd-zram-generator", "redhat": "zram-generator", "suse": "zram-generator"}

EXPORTS = "/etc/exports.d/suil.exports"

def resources(config):
    family = config.suil.family
    if family not in NFS:
        fail("storage: `%s` is not supported, expected Debian, Ubuntu, RHEL or openSUSE" % family)
    clients = CLIENTS[family]
    tools = {TOOLS[item.type]: True for item in config.filesystems if item.type in TOOLS}
    if config.volumes:
        tools["lvm2"] = True
    return (
        [package(name) for name in tools] +
        volumes(config.volumes) +
        [filesystem(item.device, type = item.type, label = item.label) for item in config.filesystems] +
        [mounted(item) for item in config.filesystems] +
        [package(name) for name in {clients[item.type]: True for item in config.mounts if item.type in clients}] +
        [other_mount(item) for item in config.mounts] +
        swapping(config.swap, family) +
        exporting(config.exports, family)
    )

# The first volume of a group gets the devices of all. One that takes the free space comes last.
def volumes(items):
    ordered = [item for item in items if item.size != "100%FREE"] + [item for item in items if item.size == "100%FREE"]
    devices = {}
    for item in items:
        devices.setdefault(item.group, {}).update({device: True for device in item.devices})
    return [volume(item.name, group = item.group, size = item.size, grow = item.grow, devices = list(devices.pop(item.group, {}))) for item in ordered]

# /etc/fstab names the filesystem by its UUID, because names such as /dev/sdb can change with each start.
def mounted(item):
    # Only ext4 and vfat are checked at boot.
    order = 2 if item.type in ["ext4", "vfat"] else 0
    options = {"pass": order, "hide_files": item.hide_files, "replaces": item.replaces}
    return mount(item.mount, source = item.device, type = item.type, options = item.options, by_uuid = True, **options)

def other_mount(item):
    options = {"pass": item["pass"], "hide_files": item.hide_files, "replaces": item.replaces}
    ensure = "mounted" if item.mounted else "present"
    return mount(item.path, source = item.source, type = item.type, options = item.options, dump = item.dump, ensure = ensure, **options)

def swapping(size, family):
    if not size:
        return []
    if size != "zram":
        return [swap("/swapfile", size = size)]
    conf = file("/etc/systemd/zram-generator.conf", content = "# Written by suil.\n[zram0]\nzram-size = min(ram / 2, 4096)\n")
    start = command(
        "use compressed memory as swap",
        run = "systemctl daemon-reload && keep_for_undo dev-zram0.swap && systemctl start dev-zram0.swap",
        undo = "true",
        unless = "systemctl is-active -q dev-zram0.swap",
    )
    return [package(ZRAM[family]), conf, start]

def exporting(exports, family):
    if not exports:
        return []
    lines = ["\"%s\" %s\n" % (item.path, " ".join(["%s(%s)" % (host, item.options) for host in item.to])) for item in exports]
    conf = file(EXPORTS, content = "# Written by suil.\n" + "".join(lines))
    server = service("nfs-server", enabled = True, running = True, reload_on = [conf])
    in_use = in_force(
        "exports of NFS",
        read = assign(own = EXPORTS) + render("read-exports.sh"),
        help = "remove the other entry and run `exportfs -r`, or create the folder",
        needs = [conf, server],
    )
    return [package(NFS[family]), directory("/etc/exports.d"), conf, server, in_use]
