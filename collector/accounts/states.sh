# shellcheck shell=sh disable=SC2154,SC2034
# (undo/states.sh, accounts/account.sh and accounts/logoff.sh share their variables.)
# The states of a user and of a group in the journal: their own lines in the files of the accounts. All other lines stay as they are.

# The fields of /etc/shadow after the password and its date.
account_limits='min_days max_days warn_days inactive_days expiry_day flags'

state_read_user() {
    account_read user "$1" /etc/passwd /etc/shadow /etc/subuid /etc/subgid
}

state_read_group() {
    account_read group "$1"
}

# account_list_numbers: prints the owner of each uid and gid as a state. An account must not return to a number that another has taken.
account_list_numbers() {
    printf '@numbers\t-\n'
    awk -F : '$1 != "" { print (FILENAME == "/etc/passwd" ? "uid " : "gid ") $3 "\t" $1 }' /etc/passwd /etc/group
}

# account_read user|group NAME FILE…: the state of a user includes the group of the same name.
account_read() {
    account_kind=$1 account_name=$2 account_secret='' account_subuid='' account_subgid=''
    shift 2
    account_found=$(account_select_lines "$@" /etc/group /etc/gshadow) || return 1
    while IFS=: read -r account_file account_first account_2 account_3 account_4 account_rest; do
        if [ "$account_file" = /etc/group ]; then account_print_members; fi
        [ "$account_first" != "$account_name" ] || account_print_line
    done <<END
$account_found
END
    state_line '!group password' "$account_secret"
    state_line subuid "${account_subuid# }"
    state_line subgid "${account_subgid# }"
}

# account_select_lines FILE…: prints the lines of account_name, each after its file and a colon. For a user, it adds the groups that list
# the user, without their other members. A file may be missing.
account_select_lines() {
    ACCOUNT=$account_name awk -v kind="$account_kind" 'BEGIN {
        name = ENVIRON["ACCOUNT"]
        for (at = 1; at < ARGC; at++) while ((getline line <ARGV[at]) > 0) {
            if (!index(line, name)) continue
            split(line, fields, ":")
            if (index(line, name ":") == 1) print ARGV[at] ":" line
            else if (kind == "user" && ARGV[at] == "/etc/group" && index("," fields[4] ",", "," name ",")) print ARGV[at] ":" fields[1] ":::" name
        }
    }' "$@"
}

account_print_line() {
    case $account_file in
    /etc/passwd)
        state_line '!entry' "$account_2:"
        state_line uid "$account_3"
        state_line 'primary group' "$account_4"
        state_line comment "${account_rest%%:*}"
        account_rest=${account_rest#*:}
        state_line home "${account_rest%%:*}"
        [ ! -d "${account_rest%%:*}" ] || state_line '?has home' yes
        state_line shell "${account_rest#*:}"
        ;;
    /etc/shadow)
        state_line '!password' "$account_2:$account_3"
        account_rest=$account_4:$account_rest:
        for account_2 in $account_limits; do
            state_line "$account_2" "${account_rest%%:*}"
            account_rest=${account_rest#*:}
        done
        ;;
    /etc/subuid) account_subuid="$account_subuid $account_2:$account_3" ;;
    /etc/subgid) account_subgid="$account_subgid $account_2:$account_3" ;;
    /etc/group) account_secret=$account_2: && state_line gid "$account_3" ;;
    /etc/gshadow) account_secret=$account_secret$account_2:$account_3 ;;
    esac
}

account_print_members() {
    if [ "$account_kind" = user ]; then
        case ,$account_4, in *",$account_name,"*) state_line "member of $account_first" yes ;; esac
    elif [ "$account_first" = "$account_name" ]; then
        (
            IFS=,
            set -f
            for account_member in $account_4; do state_line "member $account_member" yes; done
        )
    fi
}

state_restore_user() {
    if ! state_get uid; then
        account_remove_user "$1" && account_restore_group "$1"
        return
    fi
    account_restore_group "$1" && account_move_files "$1" || return 1
    if state_has_changed '!entry' uid 'primary group' comment home shell; then
        account_join '!entry' && account_line=${account_line%:} && account_start=$account_line
        account_join uid 'primary group' comment home shell && account_write /etc/passwd "$1" "$account_start:$account_line"
    fi
    # shellcheck disable=SC2086 # a list of names
    if state_has_changed '!password' $account_limits; then
        account_join '!password' $account_limits && account_write /etc/shadow "$1" "$account_line"
    fi
    for account_file in subuid subgid; do
        ! state_has_changed "$account_file" || { account_join "$account_file" && account_write "/etc/$account_file" "$1" "$account_line"; }
    done
    state_for_each "$state_changes" account_restore_member "$1" && account_flush
}

state_restore_group() {
    account_restore_group "$1" || return 1
    ! state_get gid || state_for_each "$state_changes" account_restore_member "$1" || return 1
    account_flush
}

# account_move_files USER: gives the home folder its earlier path and numbers.
account_move_files() {
    local_user "$1" && home_of "$1" || return 0
    account_user=$1
    set --
    if state_has_changed uid && state_get uid; then set -- "$@" "uid=$state_value"; fi
    if state_has_changed 'primary group' && need usermod && state_get 'primary group'; then set -- "$@" "group=$state_value"; fi
    if state_has_changed home && state_get '?has home' "$state_before" && state_get home && [ ! -d "$state_value" ]; then set -- "$@" "home=$state_value"; fi
    [ $# = 0 ] || (set -e && user_set "$account_user" "$@")
}

# account_remove_user USER: its home and its crontab stay.
account_remove_user() {
    local_user "$1" && home_of "$1" || return 0
    go_uid=$uid
    user_processes
    [ -z "$go_service" ] || fail "$1 was not removed: the service $go_service runs as $1"
    user_let_go "$1"
    rm -f -- "/var/lib/systemd/linger/$1"
    for account_file in passwd shadow subuid subgid; do account_write "/etc/$account_file" "$1" ''; done
    for account_file in group gshadow; do
        ! grep -qsF -e "$1" "/etc/$account_file" || rewrite "/etc/$account_file" account_with_member "/etc/$account_file" '' "$1" ''
    done
    account_flush
}

# account_restore_group NAME: without its members.
account_restore_group() {
    state_has_changed gid '!group password' || return 0
    if ! state_get gid; then
        account_write /etc/group "$1" '' && account_write /etc/gshadow "$1" ''
        return
    fi
    account_gid=$state_value account_members=''
    if local_group "$1"; then
        # groupmod also changes the users who have it as their primary group.
        group_set "$1" "$account_gid" no || return 1
        account_members=$(grep -F -e "$1:" /etc/group | while IFS=: read -r account_first _ _ account_4; do
            [ "$account_first" != "$1" ] || printf '%s\n' "$account_4"
        done)
    fi
    state_get '!group password'
    account_write /etc/group "$1" "${state_value%%:*}:$account_gid:$account_members"
    [ -z "${state_value#*:}" ] || account_write /etc/gshadow "$1" "${state_value#*:}:$account_members"
}

# account_restore_member ACCOUNT NAME VALUE: for a line of the state of a user or a group.
account_restore_member() {
    case $2 in
    'member of '*) set -- "${2#member of }" "$1" "$3" ;;
    'member '*) set -- "$1" "${2#member }" "$3" ;;
    *) return 0 ;;
    esac
    for account_file in /etc/group /etc/gshadow; do
        [ ! -f "$account_file" ] || rewrite "$account_file" account_with_member "$account_file" "$@"
    done
}

# account_with_member FILE GROUP USER yes|'': prints FILE with or without the user in GROUP, or in any group if that is empty.
account_with_member() {
    GROUP=$2 MEMBER=$3 checked_awk -F : -v OFS=: -v is_wanted="$4" '
        NF >= 4 && (ENVIRON["GROUP"] == "" || $1 == ENVIRON["GROUP"] "") {
            list = "," $NF ","
            at = index(list, "," ENVIRON["MEMBER"] ",")
            if (is_wanted != "" && !at) $NF = $NF ($NF == "" ? "" : ",") ENVIRON["MEMBER"]
            if (is_wanted == "" && at) {
                list = substr(list, 1, at) substr(list, at + length(ENVIRON["MEMBER"]) + 2)
                $NF = length(list) > 2 ? substr(list, 2, length(list) - 2) : ""
            }
        }
        { print }' "$1"
}

# account_join NAME…: sets account_line to these wanted values, with colons between them.
account_join() {
    account_line=''
    for account_first; do
        state_get "$account_first" || :
        account_line=$account_line:$state_value
    done
    account_line=${account_line#:}
}

# account_write FILE NAME FIELDS: replaces the lines of NAME, or removes them if FIELDS is empty. In the lists of subordinate numbers,
# each word of FIELDS is a line.
account_write() {
    [ ! -f "$1" ] || rewrite "$1" account_with_line "$@"
}

account_with_line() {
    account_new=${3:+$2:$3$lib_newline}
    case $1 in /etc/sub*) account_new=$(for account_first in $3; do printf '%s:%s\n' "$2" "$account_first"; done && echo .) && account_new=${account_new%.} ;; esac

    # The line may have a hash, and all users can read the arguments of processes.
    printf %s "$account_new" | ACCOUNT=$2 checked_awk '
        is_new { lines = lines $0 "\n"; next }
        index($0, ENVIRON["ACCOUNT"] ":") == 1 { printf "%s", lines; lines = ""; next }
        { print }
        END { printf "%s", lines }' is_new=1 - is_new=0 "$1"
}

account_flush() {
    ! need nscd || nscd -i passwd -i group 2>/dev/null || :
}
