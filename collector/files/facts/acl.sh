# shellcheck shell=sh disable=SC2154,SC2030,SC2031
# (common/base.sh sets entry_at. Subshells keep their own variables.)
# Reads and changes access control lists. LIST is `default:` or empty.

# facts_acl ID PATH LIST user|group NAME…: the number of the account, and all entries of the path, with numbers.
facts_acl() {
    while [ $# -ge 5 ]; do
        acl_tool=no acl_entries=''
        if need getfacl; then acl_tool=yes; fi
        if [ "$acl_tool" = no ] || { [ ! -f "$2" ] && [ ! -d "$2" ]; } ||
            acl_entries=$( (acl_open "$2" && getfacl -cnEp -- "$entry_at") 2>&1); then
            fact "$1" "tool=$acl_tool" "account=$(acl_account "$4" "$5")" "entries=$acl_entries"
        else
            fact_unknown "$1" "$acl_entries"
        fi
        shift 5
    done
}

# acl_account user|group NAME: prints its number; nothing if it does not exist.
acl_account() {
    case $1:$2 in
    user:*[!0-9]*) passwd_of "$2" ;;
    group:*[!0-9]*) getent group "$2" ;;
    *) printf '%s\n' "::$2" ;;
    esac 2>/dev/null | cut -d : -f 3
}

# acl_open PATH: sets entry_at to the open file or folder, under the rules for symlinks.
acl_open() {
    if [ -d "$1" ]; then
        go_to "$1" && entry_at=.
    else
        acl_path=$(end_of_links "$1") && go_beside "$acl_path" && open_entry
    fi
}

# acl_set PATH LIST user|group NAME RIGHTS: RIGHTS is an octal digit. The mask gains these rights, and no others.
acl_set() {
    acl_number=$(acl_account "$3" "$4")
    [ -n "$acl_number" ] || fail "the $3 $4 does not exist"
    acl_open "$1" && acl_entries=$lib_newline$(getfacl -cnEp -- "$entry_at") || exit 1
    acl_mask=$(acl_read "$2mask::")
    [ -n "$acl_mask$2" ] || acl_mask=$(acl_read group::)
    setfacl -m "$2$3:$acl_number:$5${acl_mask:+,$2mask::$((acl_mask | $5))}" -- "$entry_at" || fail "the ACL of $1 was not changed"
}

# acl_narrow_mask PATH: takes the rights that no entry has out of the mask.
acl_narrow_mask() {
    acl_open "$1" && acl_all=$(getfacl -cnEp -- "$entry_at") || exit 1
    acl_used=0
    for acl_line in $acl_all; do
        acl_entries=$lib_newline$acl_line
        case $acl_line in user:[0-9]* | group:*) acl_used=$((acl_used | $(acl_read "${acl_line%:*}:"))) ;; esac
    done
    acl_entries=$lib_newline$acl_all
    setfacl -m "mask::$(($(acl_read mask::) & acl_used))" -- "$entry_at"
}

# acl_remove PATH LIST user|group NAME [tidy]: with `tidy`, the mask or the default ACL goes with the last entry.
acl_remove() {
    acl_number=$(acl_account "$3" "$4")
    [ -n "$acl_number" ] || fail "the $3 $4 does not exist"
    acl_open "$1" || exit 1
    setfacl -n -x "$2$3:$acl_number" -- "$entry_at" || fail "the ACL of $1 was not changed"
    acl_entries=$lib_newline$(getfacl -cnEp -- "$entry_at")
    case $acl_entries in *"$lib_newline$2user:"[0-9]* | *"$lib_newline$2group:"[0-9]*) return 0 ;; esac
    case ${5:-}$2 in
    tidydefault:) setfacl -k -- "$entry_at" ;;
    tidy)
        acl_mask=$(acl_read mask::)
        # Without a mask, the group has all rights of its own entry.
        [ -z "$acl_mask" ] || [ "$(($(acl_read group::) & ~acl_mask))" != 0 ] || setfacl -n -x mask:: -- "$entry_at"
        ;;
    esac
}

# acl_read START: prints the rights of this entry of acl_entries as a digit. Prints nothing if the entry is missing.
acl_read() {
    case $acl_entries in *"$lib_newline$1"*) ;; *) return 0 ;; esac
    acl_letters=${acl_entries#*"$lib_newline$1"} acl_digit=0
    case $acl_letters in r*) acl_digit=4 ;; esac
    case $acl_letters in ?w*) acl_digit=$((acl_digit + 2)) ;; esac
    case $acl_letters in ??x*) acl_digit=$((acl_digit + 1)) ;; esac
    printf '%s\n' "$acl_digit"
}
