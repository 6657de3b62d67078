# shellcheck shell=sh disable=SC2154
# Finds out whether the machine needs a restart. Needs common/facts.sh.

# facts_reboot_required ID -: `required` (yes, no) and `why`.
facts_reboot_required() {
    while [ $# -ge 2 ]; do
        if reboot_why; then
            fact "$1" required=yes "why=$reboot_reason"
        else
            fact "$1" required=no why=
        fi
        shift 2
    done
}

# reboot_why: true if a restart is required; sets reboot_reason.
reboot_why() {
    reboot_reason=''
    # Packages of Debian and Ubuntu write this file.
    if [ -e /run/reboot-required ]; then
        reboot_reason='the node has /run/reboot-required'
        if [ -s /run/reboot-required.pkgs ]; then
            reboot_reason="packages that need it: $(sort -u /run/reboot-required.pkgs | head -n 5 | tr '\n' ' ')"
            reboot_reason=${reboot_reason% }
        fi
        return 0
    fi
    reboot_said=''
    if need needs-restarting; then
        reboot_said=$(needs-restarting -r 2>&1) && return 1
    elif need dnf; then
        reboot_said=$(dnf -C needs-restarting -r 2>&1) && return 1
    fi
    case $reboot_said in
    *'Reboot is required'*)
        reboot_reason='needs-restarting reports updated core packages'
        return 0
        ;;
    esac
    # A container has the kernel of its host.
    if [ -e /run/systemd/container ] || [ -e /run/.containerenv ] || [ -e /.dockerenv ]; then return 1; fi
    reboot_kernel=$(newest_kernel "$(uname -r)" /lib/modules) || return 1
    reboot_reason="kernel $reboot_kernel is installed, and $(uname -r) runs"
}

# newest_kernel RUNNING FOLDER: prints the newest kernel of the same flavour that is newer than the running one; fails if
# the node has none.
newest_kernel() {
    for kernel_at in "$2"/*/modules.dep; do
        kernel_at=${kernel_at%/modules.dep}
        printf '%s\n' "${kernel_at##*/}"
    done | awk -v best="$1" '
        function flavour(name) { return match(name, /(-[a-z][a-z0-9_]*)+$/) ? substr(name, RSTART) : "" }
        function is_newer(one, other, a, b, n, i) {
            n = split(one, a, /[^0-9]+/)
            split(other, b, /[^0-9]+/)
            for (i = 1; i <= n; i++) if (a[i] + 0 != b[i] + 0) return a[i] + 0 > b[i] + 0
            return 0
        }
        BEGIN { own = flavour(best) }
        flavour($0) == own && is_newer($0, best) { best = $0; found = 1 }
        END { if (found) print best; exit !found }'
}
