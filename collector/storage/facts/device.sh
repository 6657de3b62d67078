# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets facts_newline.)
# The content of devices, and the volumes of LVM. Needs common/facts.sh and storage/facts/mount.sh.

# ID DEVICE TYPE: whether DEVICE is a `block` device, a `file` or `missing`, what it holds in words (`holds`; empty if it is
# empty), the type, label and UUID of its filesystem, the size of a file, and whether the node can make a filesystem of TYPE.
# `other_labels`: see storage_other_labels. `capacity`: the size of a block device. `room`: see swap_find_room.
facts_filesystem() {
    while [ $# -ge 3 ]; do
        facts_id=$1 facts_file=$2 facts_kind=$3
        shift 3
        facts_there=no
        if [ -z "$facts_kind" ] || need "mkfs.$facts_kind"; then facts_there=yes; fi
        facts_value='' storage_sectors=0 swap_room=''
        if [ "$facts_kind" = swap ]; then swap_find_room "$facts_file"; fi
        if [ -b "$facts_file" ]; then
            facts_found=block
            storage_name=$(readlink -f -- "$facts_file")
            { read -r storage_sectors <"/sys/class/block/${storage_name##*/}/size"; } 2>/dev/null || storage_sectors=0
        elif [ -f "$facts_file" ]; then
            facts_found='file'
            facts_value=$(stat -L -c %s -- "$facts_file")
        elif [ -e "$facts_file" ]; then
            fact_unknown "$facts_id" "$facts_file is not a block device or a file"
            continue
        else
            fact "$facts_id" device=missing "tool=$facts_there" "room=$swap_room"
            continue
        fi
        if storage_probe "$facts_file"; then
            fact "$facts_id" "device=$facts_found" "type=$storage_type" "label=$storage_label" "uuid=$storage_uuid" \
                "holds=$storage_holds" "size=$facts_value" "tool=$facts_there" "other_labels=$(storage_other_labels)" \
                "capacity=$((storage_sectors * 512))" "room=$swap_room"
        else
            fact_unknown "$facts_id" "$storage_holds"
        fi
    done
}

# swap_find_room PATH: sets swap_room to the bytes that a file in the place of PATH can have; empty if its folder is missing.
swap_find_room() {
    case $1 in */*) swap_room=${1%/*}/ ;; *) swap_room=. ;; esac
    if swap_room=$(stat -f -c '%a * %S' -- "$swap_room" 2>/dev/null); then
        # shellcheck disable=SC2004 # the variable contains a product
        swap_room=$(($swap_room + $(stat -c '%b * %B' -- "$1" 2>/dev/null || echo 0)))
    else
        swap_room=
    fi
}

# Prints `DEVICE LABEL` for each label by which /etc/fstab finds a device, except storage_label.
storage_other_labels() {
    [ -r /etc/fstab ] || return 0
    while read -r storage_name _ || [ -n "$storage_name" ]; do
        case $storage_name in
            LABEL=*) storage_name=${storage_name#*=} ;;
            /dev/disk/by-label/*) storage_name=${storage_name##*/} ;;
            *) continue ;;
        esac
        storage_name=$(mount_text "$storage_name" | tr -d '"')
        [ "$storage_name" != "$storage_label" ] || continue
        if storage_device=$(blkid -c /dev/null -L "$storage_name" 2>/dev/null); then printf '%s %s\n' "$storage_device" "$storage_name"; fi
    done </etc/fstab
}

# storage_probe DEVICE: sets storage_type, storage_label, storage_uuid and storage_holds. If it cannot read the device, it
# returns 1, and storage_holds is the reason.
storage_probe() {
    storage_type='' storage_label='' storage_uuid='' storage_holds='' storage_table=''
    # The first byte that is not zero.
    storage_bytes=$(head -c 1048576 -- "$1" 2>/dev/null | tr -d '\0' | head -c 1 | od -An -tx1) || storage_bytes=
    if ! head -c 1 -- "$1" >/dev/null 2>&1; then
        storage_holds="cannot read $1"
        return 1
    fi
    if ! need blkid; then
        storage_holds='needs blkid'
        return 1
    fi
    # Without -p, blkid would print what it found at an earlier time.
    storage_said=$(blkid -p -o export -- "$1" 2>/dev/null) && storage_status=0 || storage_status=$?
    case $storage_status in
        # 2: it found nothing.
        0 | 2) ;;
        8)
            storage_holds='several filesystems at once'
            return 0
            ;;
        *)
            storage_holds='needs blkid of util-linux'
            return 1
            ;;
    esac
    storage_ifs=$IFS
    IFS=$facts_newline
    set -f
    for storage_line in $storage_said; do
        storage_value=$(printf %s "${storage_line#*=}" | sed 's/\\\(.\)/\1/g')
        case $storage_line in
            TYPE=*) storage_type=$storage_value ;;
            LABEL=*) storage_label=$storage_value ;;
            UUID=*) storage_uuid=$storage_value ;;
            PTTYPE=*) storage_table=$storage_value ;;
        esac
    done
    set +f
    IFS=$storage_ifs
    case $storage_type:$storage_table in
        :)
            storage_name=$(readlink -f -- "$1")
            for storage_line in "/sys/class/block/${storage_name##*/}"/holders/*; do
                [ ! -e "$storage_line" ] || storage_holds="the device ${storage_line##*/}"
            done
            [ -z "$storage_bytes" ] || storage_holds=${storage_holds:-data of an unknown kind}
            ;;
        :*) storage_holds="a partition table ($storage_table)" ;;
        swap:*) storage_holds=swap ;;
        LVM2_member:*) storage_holds='a part of a volume group of LVM' ;;
        crypto_LUKS:*) storage_holds='an encrypted volume (LUKS)' ;;
        linux_raid_member:*) storage_holds='a part of a RAID' ;;
        *) storage_holds="a filesystem of type $storage_type" ;;
    esac
    [ -z "$storage_label" ] || storage_holds="$storage_holds with the label $storage_label"
}

# ID GROUP/NAME: whether the node has LVM (`tool`) and the group, the sizes of the volume, the group and its extents, and
# the free space, in bytes. `members`: the UUIDs of the group's devices. `filesystem`: see filesystem_size.
facts_volume() {
    if ! need lvs; then
        while [ $# -ge 2 ]; do
            fact "$1" tool=no group=no
            shift 2
        done
        return
    fi
    facts_rest=$(vgs --noheadings --nosuffix --units b -o vg_name,vg_size,vg_free,vg_extent_size 2>&1) || {
        facts_none "vgs: $facts_rest" 1 "$@"
        return
    }
    facts_lines=$(lvs --noheadings --nosuffix --units b -o vg_name,lv_name,lv_size,lv_attr 2>&1) || {
        facts_none "lvs: $facts_lines" 1 "$@"
        return
    }
    facts_words=$(pvs --noheadings --nosuffix --units m -o vg_name,pv_uuid,pv_name,pv_size,dev_size 2>&1) || {
        facts_none "pvs: $facts_words" 1 "$@"
        return
    }
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        # shellcheck disable=SC2046 # words without spaces
        set -- $(printf '%s\n' "$facts_rest" | awk -v g="${facts_name%%/*}" '$1 == g { print $2, $3, $4 }') - "$@"
        if [ "$1" = - ]; then
            shift
            fact "$facts_id" tool=yes group=no
            continue
        fi
        facts_value=$(printf '%s\n' "$facts_lines" | awk -v n="$facts_name" '$1 "/" $2 == n { print $3, $4 }')
        facts_found=$(printf '%s\n' "$facts_words" | awk -v g="${facts_name%%/*}" '$1 == g { printf "%s ", $2 }')
        # LVM keeps some space for itself, and uses only whole extents.
        facts_line=$(printf '%s\n' "$facts_words" | awk -v g="${facts_name%%/*}" -v extent="$3" '$1 == g && $5 - $4 > 128 + extent / 1048576 { printf "%s ", $3 }')
        fact "$facts_id" tool=yes group=yes "grown=${facts_line% }" "total=$1" "free=$2" "extent=$3" "size=${facts_value% *}" \
            "members=$facts_found" "filesystem=$(volume_filesystem_size "/dev/$facts_name" "${facts_value#* }")"
        shift 4
    done
}

# volume_filesystem_size DEVICE ATTRIBUTES: as filesystem_size, but prints nothing if the filesystem is not the node's to
# change: the volume or its mounts are read-only, or it is open and not mounted, like the disk of a virtual machine.
volume_filesystem_size() {
    case $2 in
        ?w??ao*) findmnt -rn -S "$1" -o FS-OPTIONS 2>/dev/null | grep -q '^rw' || return 0 ;;
        ?w??a*) ;;
        *) return 0 ;;
    esac
    filesystem_size "$1"
}

# filesystem_size DEVICE: prints the bytes that its filesystem uses of it, or nothing if suil cannot grow that type.
filesystem_size() {
    case $(blkid -p -o value -s TYPE -- "$1") in
        ext[234]) dumpe2fs -h "$1" | awk '/^Block count:/ { n = $3 } /^Block size:/ { printf "%.0f", n * $3 }' ;;
        xfs) xfs_info "$1" | awk -F '[ =,]+' '$1 == "data" { printf "%.0f", $3 * $5 }' ;;
        btrfs) btrfs inspect-internal dump-super "$1" | awk '$1 == "dev_item.total_bytes" { printf "%s", $2 }' ;;
    esac 2>/dev/null
}
