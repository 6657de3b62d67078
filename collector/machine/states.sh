# shellcheck shell=sh disable=SC2154
# (undo/states.sh sets state_value.)
# The states of the running kernel in the journal.

state_read_sysctl() {
    [ -e "$1" ] || return 0
    state_line stays 'it came with a kernel module'
    # The kernel answers only the first read of such a file, and a shell reads single bytes.
    state_value=$(cat -- "$1") && state_line value "${state_value%%"$lib_newline"*}"
}

state_restore_sysctl() {
    state_get value && sysctl_now "$1" "$state_value"
}

state_read_hostname() {
    IFS= read -r state_value </proc/sys/kernel/hostname && state_line name "$state_value"
}

state_restore_hostname() {
    state_get name
    printf %s "$state_value" 2>/dev/null >/proc/sys/kernel/hostname || hostname "$state_value"
}

state_read_kernel_module() {
    kernel_has "$1" || return 0
    state_line loaded yes
    { read -r state_value <"/sys/module/$kernel_name/refcnt"; } 2>/dev/null || state_value=0
    [ "$state_value" = 0 ] || state_line stays 'it is in use until the next boot'
}

state_restore_kernel_module() {
    if state_get loaded; then modprobe "$1"; else modprobe -r "$1"; fi
}
