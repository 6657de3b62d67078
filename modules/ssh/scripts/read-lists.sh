# shellcheck shell=sh disable=SC2154
# Prints the users whom the data allows, and whom a list in another file shuts out. `users` and `groups` are the lists
# of the data.
lines=$(list_lines /etc/ssh/sshd_config |
    awk -F '\t' '$4 == "-" && $5 ~ /^(allow|deny)(users|groups)$/ { print $5, $2 ":" $3, $6 }')
[ -n "$lines" ] || exit 0
set -f

# matches NAMES PATTERNS
matches() {
    for name in $1; do
        for pattern in $2; do
            # shellcheck disable=SC2254 # it is a pattern
            case $name in ${pattern%%@*}) return 0 ;; esac
        done
    done
    return 1
}

# check_list OPTION USER NAMES: the lines of an option add up. A denial for some addresses leaves the others open.
check_list() {
    own=$(printf '%s\n' "$lines" | grep -i "^$1 ") || return 0
    case $1 in
    Allow*) matches "$3" "$(printf '%s\n' "$own" | cut -d ' ' -f 3-)" || printf '%s\n' "$own" | head -n 1 ;;
    *) printf '%s\n' "$own" | sed 's/ [^ ]*@[^ ]*//g' |
        while read -r option at patterns; do ! matches "$3" "$patterns" || printf '%s\n' "$option $at"; done ;;
    esac | while read -r _ at _; do printf '%s\n' "\`$2\` cannot log in because of $1 in $at"; done
}

members=$(for group in $groups; do getent group "$group" | cut -d : -f 4 | tr , ' '; done)
for user in ${users:-$members}; do
    own_groups=$(id -Gn -- "$user" 2>/dev/null) || continue
    [ -n "$groups" ] || check_list AllowGroups "$user" "$own_groups"
    [ -n "$users" ] || check_list AllowUsers "$user" "$user"
    # A denial of one member is an exception to a group, not a contradiction.
    [ -z "$users" ] || check_list DenyUsers "$user" "$user"
    [ -z "$users" ] || check_list DenyGroups "$user" "$own_groups"
done | sort -u
