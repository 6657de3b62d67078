# shellcheck shell=sh disable=SC2154
# (common/index.sh sets index_value, and accounts/facts/account-files.sh sets known_line.)
# The rights that a new user would get from the group with the user's name.

# skip_silent_dns: each call of sudo looks up the name of the node. If no name server answers, it would wait, and learn nothing.
skip_silent_dns() {
    need sudo || return 0
    timeout 2 getent ahosts "$(uname -n)" >/dev/null 2>&1 || [ $? != 124 ] || export RES_OPTIONS=attempts:0
}

# report_group_rights NAME…: answers for each of these groups that gives root, or any rule of sudo. The package of a program such as
# Docker takes over an existing group, so that name is dangerous before the installation too.
report_group_rights() {
    local rights_name rights_gid rights_reason rights_rule
    known_index
    # A rule also applies to a group that useradd has yet to create.
    index_add_lines group_rule : "$(ask_sudo_about_groups "$@")"

    for rights_name; do
        find_local_gid "$rights_name"
        case $rights_name:$rights_gid in
            docker:* | lxd:* | incus-admin:* | libvirt:*) rights_reason="its members can become root if ${rights_name%-admin} is installed" ;;
            disk:?*) rights_reason='its members can write to all disks' ;;
            shadow:?*) rights_reason='its members can read the password hashes' ;;
            sudo:?* | wheel:?*) rights_reason='its members are the administrators' ;;
            *)
                if index_get group_rule "$rights_name"; then rights_rule=$index_value; else rights_rule=$(find_sudo_rule_of_group "$rights_name"); fi
                rights_reason=${rights_rule:+"sudo allows its members \`$rights_rule\`"}
                ;;
        esac
        [ -z "$rights_reason" ] || suil_answer group_rights "group=$rights_name" "text=$rights_reason"
    done
}

# find_local_gid NAME: sets rights_gid; empty if /etc/group lacks the group.
find_local_gid() {
    known_line /etc/group "$1" || :
    rights_gid=${known_line#*:} rights_gid=${rights_gid%%:*}
}

# ask_sudo_about_groups NAME…: prints `NAME:RULE` with the first rule that a user gains with the group, or without a rule. It leaves out the
# groups about which sudo cannot be asked. sudo answers only for users who exist, so it gets a private view of the account files,
# with one member of each group and one other user.
ask_sudo_about_groups() (
    need sudo && need unshare && rights_folder=$(mktemp -d) && cd "$rights_folder" || exit 1
    trap 'rm -f passwd group answers; cd /; rmdir "$rights_folder"' EXIT

    rights_count=0 rights_number=2147000000
    {
        with_ends cat /etc/passwd && with_ends cat /etc/group >&3 && print_trial_user suil-other "$rights_number" "$rights_number" || exit 1
        for rights_name; do
            rights_count=$((rights_count + 1)) rights_number=$((rights_number + 1))
            find_local_gid "$rights_name"
            [ -n "$rights_gid" ] || printf '%s:x:%s:\n' "$rights_name" "$rights_number" >&3 || exit 1
            print_trial_user "suil-member-$rights_count" "$rights_number" "${rights_gid:-$rights_number}" || exit 1
        done
    } >passwd 3>group
    chmod 644 passwd group

    # shellcheck disable=SC2016 # for the other shell
    unshare -m sh -ec 'mount -n --make-rprivate /; mount -n --bind passwd /etc/passwd; mount -n --bind group /etc/group
        sudo -n -l -U suil-other || :
        count=0
        for name; do printf "\n@%s\n" "$name"; count=$((count + 1)); sudo -n -l -U "suil-member-$count" || :; done' sh "$@" >answers 2>/dev/null || exit 1

    awk '
        function report() { if (is_answered) print name ":" rule }
        /^@/ { report(); name = substr($0, 2); rule = ""; is_answered = 0; next }
        name == "" { common[$0] = 1; next }
        /suil-member/ { is_answered = 1 }
        rule == "" && /^[ \t]+\(/ && !($0 in common) { $1 = $1; rule = $0 }
        END { report() }' answers
)

# print_trial_user NAME UID GID
print_trial_user() {
    printf '%s:*:%s:%s::/:/bin/sh\n' "$@"
}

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
