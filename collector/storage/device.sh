# shellcheck shell=sh disable=SC2154
# (storage_probe and go_beside set the other variables.)
# Changes filesystems, volumes and swap files. Needs common/base.sh and storage/facts/device.sh.

# storage_empty DEVICE: fails if the device holds anything.
storage_empty() {
    storage_probe "$1" || fail "$storage_holds"
    [ -z "$storage_holds" ] || fail "$1 was not changed, because it holds $storage_holds"
}

# filesystem_make DEVICE TYPE LABEL [OPTION…]
filesystem_make() {
    storage_empty "$1"
    storage_device=$1 storage_kind=$2 storage_name=$3
    shift 3
    case $storage_kind in
        vfat) [ -z "$storage_name" ] || set -- -n "$storage_name" "$@" ;;
        *)
            [ -z "$storage_name" ] || set -- -L "$storage_name" "$@"
            set -- -q "$@"
            ;;
    esac
    storage_said=$("mkfs.$storage_kind" "$@" "$storage_device" 2>&1) || fail "$storage_said"
    # The folders under /dev/disk follow a moment later.
    ! need udevadm || udevadm settle --timeout=10 || :
}

# filesystem_label DEVICE TYPE LABEL
filesystem_label() {
    case $2 in
        ext?) e2label "$1" "$3" ;;
        btrfs) btrfs filesystem label "$1" "$3" ;;
        vfat) fatlabel "$1" "$3" ;;
        xfs) xfs_admin -L "$3" "$1" >/dev/null ;;
    esac
}

# mount_by_uuid DEVICE REST: prints a line of /etc/fstab with the UUID of the filesystem on DEVICE.
mount_by_uuid() {
    storage_probe "$1" || fail "$storage_holds"
    [ -n "$storage_uuid" ] || fail "$1 has no filesystem with a UUID"
    printf 'UUID=%s %s\n' "$storage_uuid" "$2"
}

# volume_group GROUP DEVICE…
volume_group() {
    volume_group=$1
    shift
    for volume_device in "$@"; do storage_empty "$volume_device"; done
    vgcreate -q -y "$volume_group" "$@" >/dev/null
}

# volume_make GROUP/NAME -L|-l SIZE. The extents may have data of an earlier volume.
volume_make() {
    lvcreate -q -y -W y "$2" "$3" -n "${1#*/}" "${1%%/*}" >/dev/null
    ! need udevadm || udevadm settle --timeout=10 || :
    dd if=/dev/zero of="/dev/$1" bs=1M count=1 2>/dev/null
}

# volume_grow GROUP/NAME -L|-l SIZE: also grows the filesystem on it.
volume_grow() {
    if storage_probe "/dev/$1" && [ "${storage_holds#a filesystem}" != "$storage_holds" ]; then
        lvextend -q -r "$2" "$3" "$1" >/dev/null
    else
        lvextend -q "$2" "$3" "$1" >/dev/null
    fi
}

# swap_make PATH BYTES: makes a swap file of this size, in place of an old one. Without BYTES, PATH is a device.
swap_make() {
    if [ -e "$1" ]; then
        storage_probe "$1" || fail "$storage_holds"
        [ "$storage_type" = swap ] || storage_empty "$1"
    fi
    if [ -z "$2" ]; then
        mkswap "$1" >/dev/null
        return
    fi
    go_beside "$1" make || exit 1
    # /etc/fstab may name the old file, so it stays unless the new one fits.
    swap_room=$(($(stat -f -c '%a * %S' .) + $(stat -c '%b * %B' -- "$entry" 2>/dev/null || echo 0)))
    [ "$2" -le "$swap_room" ] || fail "$1 was not changed: its filesystem has room for $((swap_room / 1048576)) MiB"
    swap_off "$1"
    rm -f -- "$entry"
    (umask 077 && : >"$entry")
    # btrfs refuses swap files whose blocks can be copied.
    ! need chattr || chattr +C "$entry" 2>/dev/null || :
    # A swap file must not have holes.
    dd if=/dev/zero of="$entry" bs=1M count="$(($2 / 1048576))" conv=notrunc 2>/dev/null || {
        rm -f -- "$entry"
        fail "$1 was not created: the filesystem is full"
    }
    mkswap "$entry" >/dev/null
    cd /
}

# swap_remove PATH: removes a swap file that is no longer in use.
swap_remove() {
    storage_probe "$1" || fail "$storage_holds"
    [ "$storage_type" = swap ] || fail "$1 was not removed, because it holds $storage_holds"
    go_beside "$1" && rm -f -- "$entry" && cd /
}
