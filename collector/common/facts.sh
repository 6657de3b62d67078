# shellcheck shell=sh disable=SC2030,SC2031,SC2034,SC2154
# (These checks do not see what eval reads and sets, and that a subshell is the body of one function on purpose.)
# Reads the state of this node, and changes nothing.
#
# Each kind of question has a function `facts_<kind> ID ARG… ID ARG…`. It is called once, with all questions of its kind.
# An answer is a record of tokens on stdout, each ended by NUL:
#
#     >ID  name=value  name:base64  name#hexadecimal  .
#
# `error=words` in a record means that the value is unknown, and the words are the tool's own message. These functions
# never guess. The control side ignores any text between records.
# Needs common/base.sh, LC_ALL=C and /dev/null as stdin. A function that changes IFS or options has a subshell as its body.

# fact ID name=value…: a whole record.
fact() {
    printf '>%s\0' "$1"
    shift
    printf '%s\0' "$@" .
}

# fact_unknown ID WORDS
fact_unknown() {
    fact "$1" "error=$2"
}

# A record in pieces: fact_open ID; fact_field name=value…; fact_base64 NAME <file; fact_close
fact_open() {
    printf '>%s\0' "$1"
}

fact_field() {
    printf '%s\0' "$@"
}

fact_base64() {
    fact_broken=''
    if need base64; then
        printf '%s:' "$1"
        base64 2>/dev/null || fact_broken=1
    else
        printf '%s#' "$1"
        od -An -v -tx1 2>/dev/null || fact_broken=1
    fi
    printf '\0'
    if [ -n "$fact_broken" ]; then fact_field "error=cannot read the content"; fi
}

fact_close() {
    printf '.\0'
}

fact_newline='
'
fact_tab='	'
facts_newline=$fact_newline facts_tab=$fact_tab
fact_stat='%f:%u:%g:%s:%Y.%h:%U:%G'

# facts_test ID SCRIPT…: the exit status of each test, the end of its output, and whether it could not give an answer.
#
# A subshell instead of `sh -c`, since all users can read the arguments of processes.
facts_test() {
    while [ $# -ge 2 ]; do
        fact_said=$(
            exec 2>&1 </dev/null
            set +eu
            eval "$2"
        ) && fact_status=0 || fact_status=$?
        while [ "${#fact_said}" -gt 2000 ]; do fact_said=${fact_said#??????????????????????????????????????????}; done
        if test_is_unsure "$fact_status" "$fact_said" "$2"; then fact_unsure=yes; else fact_unsure=no; fi
        fact "$1" "status=$fact_status" "said=$fact_said" "unsure=$fact_unsure"
        shift 2
    done
}

# facts_tool ID NAME…: whether the node has this program.
facts_tool() {
    while [ $# -ge 2 ]; do
        if need "$2"; then fact "$1" found=yes; else fact "$1" found=no; fi
        shift 2
    done
}

# facts_authorized_keys ID USER…: account (present, missing), home, and the content of ~/.ssh/authorized_keys.
# `key_files`, if sshd may read others: see sshd_list_key_files. `unsafe`: see sshd_find_unsafe_path.
facts_authorized_keys() {
    known_find_missing passwd 2 "$@"
    fact_at=0 fact_all='' fact_count=0
    for fact_word; do
        fact_at=$((fact_at + 1))
        if [ "$((fact_at % 2))" = 0 ] && ! known_line /etc/passwd "$fact_word" && ! known_is_missing passwd "$fact_word"; then
            fact_all="$fact_all \"\${$fact_at}\"" fact_count=$((fact_count + 1))
        fi
    done
    # One call for all other users; missing ones are requested separately.
    if [ "$fact_count" -ge 2 ] && need getent; then
        eval "fact_lines=\$(getent passwd --$fact_all 2>/dev/null)" || :
        index_add_lines directory_user : "$fact_lines"
    fi
    fact_has_key_files=no
    ! sshd_has_key_files || fact_has_key_files=yes
    fact_stat_keys "$@"
    while [ $# -ge 2 ]; do
        { fact_find_read_home "$2" || known_home_of "$2"; } && fact_status=0 || fact_status=$?
        if [ "$fact_status" = 0 ]; then
            fact_path=$home/.ssh/authorized_keys
            if [ -e "$fact_path" ] && [ ! -r "$fact_path" ]; then
                fact_unknown "$1" "cannot read $fact_path"
            elif [ ! -e "$fact_path" ] && [ -d "$home" ] && [ ! -x "$home" ]; then
                fact_unknown "$1" "cannot search $home"
            else
                fact_open "$1"
                fact_field account=present "home=$home"
                [ ! -f "$fact_path" ] || fact_keys_file "$2"
                if [ "$fact_has_key_files" = yes ] || [ -s "${fact_path}2" ]; then
                    fact_field "key_files=$(sshd_list_key_files "$2" "$home")"
                fi
                fact_close
            fi
        elif [ "$fact_status" = 2 ]; then
            fact "$1" account=missing
        else
            fact_unknown "$1" "the account database gave no answer about $2"
        fi
        shift 2
    done 4<<END
$fact_stats
END
}

# fact_find_read_home USER: as home_of, but only for the users whose lines have been read.
fact_find_read_home() {
    if known_line /etc/passwd "$1"; then
        home_from_fields "$known_line"
    else
        index_get directory_user "$1" && home_from_fields "$index_value"
    fi
}

# fact_stat_keys ID USER…: sets fact_stats to three lines for each of these users whose line has been read and who has keys, with one
# call of stat. The table fact_listed names them.
fact_stat_keys() {
    fact_listed=keys_$1 fact_paths='' fact_stats=''
    while [ $# -ge 2 ]; do
        if fact_find_read_home "$2" && [ -f "$home/.ssh/authorized_keys" ]; then
            index_add_new "$fact_listed" "$2" || :
            fact_paths=$fact_paths$home$fact_newline
        fi
        shift 2
    done
    [ -n "$fact_paths" ] || return 0

    fact_stats=$(
        IFS=$fact_newline
        set -f
        # shellcheck disable=SC2046 # one path on each line
        stat -Lc '%s %U %G %a %n' -- $(for home in $fact_paths; do printf '%s\n' "$home" "$home/.ssh" "$home/.ssh/authorized_keys"; done) 2>/dev/null
    ) || :
}

# fact_keys_file USER: the fields `content` and `unsafe` for fact_path. Descriptor 4 has the rest of fact_stats.
fact_keys_file() {
    fact_home='' fact_inner='' fact_file=''
    ! index_get "$fact_listed" "$1" || { IFS= read -r fact_home && IFS= read -r fact_inner && IFS= read -r fact_file; } <&4 || :
    fact_size=${fact_file%% *}
    # The lines are about other paths if a file has come or gone in the meantime.
    if [ "${fact_home#* * * * }:${fact_inner#* * * * }:${fact_file#* * * * }" = "$home:$home/.ssh:$fact_path" ]; then
        fact_access=${fact_home#* }$fact_newline${fact_inner#* }$fact_newline${fact_file#* }
    else
        fact_size='' fact_access=$(stat -Lc '%U %G %a %n' -- "$home" "$home/.ssh" "$fact_path" 2>/dev/null) || :
    fi
    if [ -z "$fact_size" ] || [ "$fact_size" -gt 1024 ] || ! fact_short_text "$fact_path" "$fact_size"; then
        fact_base64 content <"$fact_path"
    fi
    printf 'unsafe='
    sshd_find_unsafe_path "$1" "$fact_access"
    printf '\0'
}

# is_behind_closed_folder PATH: true if this user cannot enter a folder above PATH, and so cannot tell whether PATH exists.
is_behind_closed_folder() {
    closed_folder=${1%/*}
    while [ -n "$closed_folder" ] && [ ! -e "$closed_folder" ]; do
        case $closed_folder in */*) closed_folder=${closed_folder%/*} ;; *) return 1 ;; esac
    done
    [ -d "$closed_folder" ] && [ ! -x "$closed_folder" ]
}

# facts_owed ID -: the pending triggers of this node, in the format of `owe`.
facts_owed() {
    while [ $# -ge 2 ]; do
        owed_place
        if [ -z "$owed_file" ]; then
            fact "$1" state=nowhere
        elif [ ! -e "$owed_file" ] && ! is_behind_closed_folder "$owed_file"; then
            fact "$1" state=nothing
        elif [ ! -r "$owed_file" ]; then
            fact_unknown "$1" "cannot read $owed_file"
        else
            fact_open "$1"
            fact_field state=something
            fact_base64 owed <"$owed_file"
            fact_close
        fi
        shift 2
    done
}

# test_is_unsure STATUS SAID TEST: true if the test gave no answer: it could not run, was ended by a signal, ended with
# EX_UNAVAILABLE or EX_TEMPFAIL, or contains a client that did not reach its server.
test_is_unsure() {
    case $1 in
    69 | 75 | 126 | 129 | 1[3-8][0-9] | 19[0-2]) return 0 ;;
    127)
        # `command -v` has the same status, but without a message.
        [ -z "$2" ] || return 0
        case $3 in *'command -v'*) ;; *) return 0 ;; esac
        ;;
    esac
    case $2 in
    # psql, mysql, mariadb, mongosh, redis-cli, docker, podman
    *'could not connect to server'* | *'connection to server '*' failed'* | *"ERROR 200"[0-9]*"(HY000)"* | \
        *MongoNetworkError* | *'Could not connect to Redis'* | *'Cannot connect to the Docker daemon'* | \
        *'annot connect to Podman'*) return 0 ;;
    esac
    return 1
}

# Gives the same error for all remaining requests. $1: the message, $2: the number of arguments of a request.
facts_none() {
    facts_words=$1 facts_step=$(($2 + 1))
    shift 2
    while [ $# -ge "$facts_step" ]; do
        fact_unknown "$1" "$facts_words"
        shift "$facts_step"
    done
}

# facts_in_batches FUNCTION WORDS ARG…: calls it with at most this number of arguments at a time. It is for the functions that cut
# each answer from one text, and so copy the rest of that text for each request.
facts_in_batches() {
    local batch_function="$1" batch_size="$2" batch_arguments='' batch_at=0
    shift 2
    while [ "$batch_at" -lt "$batch_size" ]; do
        batch_at=$((batch_at + 1))
        batch_arguments="$batch_arguments \"\${$batch_at}\""
    done

    while [ $# -gt "$batch_size" ]; do
        eval "$batch_function$batch_arguments"
        shift "$batch_size"
    done
    "$batch_function" "$@"
}

# Sets facts_names to the arguments of all requests, which have one argument each.
facts_second() {
    facts_names=
    while [ $# -ge 2 ]; do
        facts_names="$facts_names $2"
        shift 2
    done
}
