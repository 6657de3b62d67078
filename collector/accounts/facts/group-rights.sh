# shellcheck shell=sh
# The rights that a new user would get from the group with the user's name.

# skip_silent_dns: each call of sudo looks up the name of the node. If no name server answers, it would wait, and learn nothing.
skip_silent_dns() {
    need sudo || return 0
    timeout 2 getent ahosts "$(uname -n)" >/dev/null 2>&1 || [ $? != 124 ] || export RES_OPTIONS=attempts:0
}

# report_group_rights NAME: answers if that group gives root, or any rule of sudo. The package of a program such as
# Docker takes over an existing group, so that name is dangerous before the installation too.
report_group_rights() {
    local rights_gid rights_reason rights_rule
    rights_gid=$(awk -F: -v name="$1" '$1 == name { print $3; exit }' /etc/group)

    case $1:$rights_gid in
        docker:* | lxd:* | incus-admin:* | libvirt:*) rights_reason="its members can become root if ${1%-admin} is installed" ;;
        disk:?*) rights_reason='its members can write to all disks' ;;
        shadow:?*) rights_reason='its members can read the password hashes' ;;
        sudo:?* | wheel:?*) rights_reason='its members are the administrators' ;;
        *) rights_reason='' ;;
    esac

    # A rule also applies to a group that useradd has yet to create.
    if [ -z "$rights_reason" ]; then
        rights_rule=$(ask_sudo_about_group "$1" "$rights_gid") || rights_rule=$(find_sudo_rule_of_group "$1")
        rights_reason=${rights_rule:+"sudo allows its members \`$rights_rule\`"}
    fi
    [ -z "$rights_reason" ] || suil_answer group_rights "group=$1" "text=$rights_reason"
}

# ask_sudo_about_group NAME GID: prints the first rule that a user gains with this group. sudo answers only for users who exist, so
# it gets two of them in a private view of the account files. Fails if that is not possible.
ask_sudo_about_group() (
    need sudo && need unshare && rights_folder=$(mktemp -d) && cd "$rights_folder" || exit 1
    trap 'rm -f passwd group other member; cd /; rmdir "$rights_folder"' EXIT

    rights_gid=${2:-2147480001}
    { cat /etc/passwd && printf '%s:*:%s:%s::/:/bin/sh\n' suil-member 2147480001 "$rights_gid" suil-other 2147480002 2147480002; } >passwd
    { cat /etc/group && { [ -n "$2" ] || printf '%s:x:%s:\n' "$1" "$rights_gid"; }; } >group
    chmod 644 passwd group

    unshare -m sh -ec 'mount -n --make-rprivate /; mount -n --bind passwd /etc/passwd; mount -n --bind group /etc/group
        sudo -n -l -U suil-member >member || :
        sudo -n -l -U suil-other >other || :' 2>/dev/null || exit 1
    grep -q suil-member member || exit 1

    awk 'FILENAME == "other" { common[$0] = 1; next } /^[ \t]+\(/ && !($0 in common) { $1 = $1; print; exit }' other member
)

# find_sudo_rule_of_group NAME: prints the first line of the usual files that names the group.
find_sudo_rule_of_group() {
    cat /etc/sudoers /etc/sudoers.d/* 2>/dev/null | awk -v group="%$1" '
        /^[ \t]*(#|Defaults)/ { next }
        { for (at = split($0, words, /[ \t,=]+/); at > 0; at--) if (words[at] == group) { $1 = $1; print; exit } }'
}

# print_sudo_rules USER: prints the names by which a rule can mean USER, and then each line of the usual files after its path and a tab.
print_sudo_rules() {
    rights_uid=$(id -u -- "$1") || return 1
    printf '%s #%s' "$1" "$rights_uid"
    for rights_group in $(id -Gn -- "$1"); do printf ' %%%s' "$rights_group"; done
    for rights_group in $(id -G -- "$1"); do printf ' %%#%s' "$rights_group"; done
    echo

    for rights_file in /etc/sudoers /etc/sudoers.d/*; do
        [ ! -f "$rights_file" ] || awk '{ print FILENAME "\t" $0 }' "$rights_file" || return 1
    done
}
