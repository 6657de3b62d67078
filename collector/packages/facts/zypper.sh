# shellcheck shell=sh
# The facts of packages that only zypper knows (openSUSE): locks and updates.

# True if zypper manages the packages of this node. Others can have it installed, too.
zypper_is_here() {
    command -v zypper >/dev/null 2>&1 && grep -qi '^ID.*suse' "${zypper_release:-/etc/os-release}" 2>/dev/null
}

# zypper_locks NAME: prints the locks that keep the package as it is.
zypper_locks() {
    [ -r "${zypper_file:=/etc/zypp/locks}" ] || return 0
    # shellcheck disable=SC2013 # words without spaces
    for zypper_lock in $(set -f && sed -n 's/^solvable_name: *//p' "$zypper_file"); do
        # shellcheck disable=SC2254 # a pattern
        case $1 in $zypper_lock) printf '%s\n' "$zypper_lock" ;; esac
    done
}

# zypper_update NAME: sets facts_found to the version to which zypper would update the package. One call answers for
# all.
zypper_update() {
    if [ -z "${zypper_updates:-}" ]; then
        zypper_updates=$(zypper --non-interactive --xmlout list-updates 2>&1) || return 1
    fi
    # shellcheck disable=SC2034 # for facts_candidate
    facts_found=$(printf '%s\n' "$zypper_updates" | sed -n "s/.*<update .*name=\"$1\" .*edition=\"\([^\"]*\)\" .*/\1/p" | head -n 1)
}
