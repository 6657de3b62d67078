# shellcheck shell=sh
# Runs the script on stdin in a view of the node whose changes stay in memory. `run_isolated` starts it in new namespaces.
#
#   sandbox.sh FOLDER files|programs
#
# The view is a new root, so a file system that is left out cannot be written either. With `programs`, the script can also ask running
# programs through their sockets, and read about their processes. The line `isolated` comes before the script's output.
set -eu
scratch=$1
reach=$2
root=$scratch/root

# A share that is down would hang, and a host of containers has hundreds of mounts that no service reads.
list_mount_points() {
    awk '
        $(NF - 2) ~ /^(autofs|nsfs|nfs.*|cifs|smb3|ceph|fuse.*|rpc_pipefs)$/ { next }
        $5 "/" ~ /^\/(proc|sys|dev|var\/lib\/(docker|kubelet|containers)|run\/(docker|containerd|credentials|user|host))\// { next }
        $5 != "/" { print $5 }' /proc/self/mountinfo | sed 's/\\/\\0/g' | sort -u
}

# show_read_only PATH
show_read_only() {
    mount -n --bind "$1" "$root$1"
    mount -n -o remount,bind,ro "$root$1"
}

# show_with_overlay FOLDER: programs such as `nginx -T` fail if they cannot write.
show_with_overlay() (
    layer=$scratch/$layer_count
    cd "$1" && mkdir "$layer" "$layer/upper" "$layer/work" || exit 1
    access=$(stat -c '%u:%g %a' .) && chown "${access% *}" "$layer/upper" && chmod "${access#* }" "$layer/upper" || exit 1
    mount -n -t overlay -o "nodev,lowerdir=.,upperdir=$layer/upper,workdir=$layer/work" overlay "$root$1"
)

show_file_systems() {
    layer_count=0
    show_with_overlay /

    while IFS= read -r point; do
        case $point in *\\*) point=$(printf %b "$point") ;; esac
        if [ -z "$point" ] || [ ! -e "$root$point" ]; then continue; fi
        layer_count=$((layer_count + 1))
        show_with_overlay "$point" 2>/dev/null || show_read_only "$point"
    done <<END
$mount_points
END
}

show_devices() {
    mount -n -t tmpfs -o mode=755,size=16m tmpfs "$root/dev"
    mkdir -m 1777 "$root/dev/shm"
    cp -a /dev/null /dev/zero /dev/random /dev/urandom /dev/fd /dev/stdin /dev/stdout /dev/stderr "$root/dev"
}

show_sockets() {
    awk '$4 == "00010000" && $8 ~ /^\// { print $8 }' /proc/net/unix | sort -u | while IFS= read -r socket; do
        socket=$(readlink -f "$socket") || continue
        [ ! -S "$root$socket" ] || show_read_only "$socket"
    done
}

# /proc/PID/root leads to the real file systems, so the node's processes are shown only if the kernel can refuse to follow it.
show_processes() {
    mkdir "$root/dev/own" "$root/dev/node"
    mount -n -t proc -o ro proc "$root/dev/own"
    mount -n --bind /proc "$root/dev/node"
    if ! mount -n -o remount,bind,ro,nosymfollow "$root/dev/node" || [ -d "$root/dev/node/self/" ]; then
        umount -n "$root/dev/node"
    fi

    mount -n -t tmpfs -o mode=555,size=16m tmpfs "$root/proc"
    (cd "$root/proc" && ln -s ../dev/own/[a-z]* ../dev/node/[0-9]* .)

    # The private socket of systemd refuses a client in another namespace.
    export SYSTEMCTL_FORCE_BUS=1 SYSTEMD_IGNORE_CHROOT=1
}

mount_points=$(list_mount_points)
mount -n -t tmpfs -o mode=700,size=256m tmpfs "$scratch"
mkdir "$root"
show_file_systems
show_devices
show_read_only /sys

# With these capabilities, root could leave the view or write past it.
dropped=-sys_admin,-sys_chroot,-mknod,-dac_read_search,-sys_module,-sys_rawio,-sys_boot,-sys_time
if [ "$reach" = programs ]; then
    show_sockets
    show_processes
else
    mount -n -t proc -o ro proc "$root/proc"
    dropped=$dropped,-net_admin
fi

exec chroot "$root" setpriv --bounding-set "$dropped" --inh-caps "$dropped" sh -c 'echo isolated && sh -s'
