# shellcheck shell=sh
# Functions that change texts on a node: lines and blocks of files, and the list of pending triggers. Needs common/base.sh.

# with_line PATH LINE MATCH AFTER start|end [last]: prints the file with the line added, for files that did not exist when
# the plan was made. MATCH and AFTER are extended regular expressions, or empty.
with_line() {
    # The line may contain a secret, and all users can read the arguments of processes.
    with_at=$(printf '%s\n' "$2" | grep -nxF -f - -- "$1" | head -n 1) || :
    if [ -n "$3" ]; then
        # A comment is not replaced if the line itself follows.
        with_comment='^$'
        [ -z "$with_at" ] || with_comment='^[0-9]*:[[:space:]]*[#;]'
        with_match=$(grep -nE -e "$3" -- "$1" | grep -v -e "$with_comment" | head -n 1) || :
        if [ -z "$with_at" ] || [ "${with_match%%:*}" -lt "${with_at%%:*}" ] 2>/dev/null; then with_at=$with_match; fi
    fi
    if [ "${6:-}" = last ]; then
        with_at=$({
            printf '%s\n' "$2" | grep -nxF -f - -- "$1" || :
            [ -z "$3" ] || grep -nE -e "$3" -- "$1"
        } | awk -F: '$1 + 0 > last { last = $1 + 0 } END { if (last) print last }')
    fi
    with_at=${with_at%%:*}
    if [ -n "$with_at" ]; then
        head -n "$((with_at - 1))" -- "$1"
        printf '%s\n' "$2"
        if [ "$(sed -n "${with_at}p" -- "$1")" = "$2" ]; then
            tail -n "+$((with_at + 1))" -- "$1"
            return
        fi
        # The line may also exist further down, and must not be there twice.
        tail -n "+$((with_at + 1))" -- "$1" | grep -vxF -f /dev/fd/3 3<<EOF || :
$2
EOF
        return
    fi
    with_at=''
    if [ -n "$4" ]; then
        with_at=$(grep -nE -e "$4" -- "$1" | tail -n 1) || :
        with_at=${with_at%%:*}
    fi
    if [ -z "$with_at" ]; then
        if [ "$5" = start ]; then with_at=0; else with_at=$(grep -c '' -- "$1") || :; fi
    fi
    with_ends head -n "$with_at" -- "$1"
    printf '%s\n' "$2"
    tail -n "+$((with_at + 1))" -- "$1"
}

# without_line PATH LINE MATCH: prints the file without the line, and without those that match.
without_line() {
    if [ -n "$3" ]; then grep -vE -e "$3" -- "$1" || [ $? = 1 ]; else cat -- "$1"; fi | {
        # If LINE is empty, only the pattern removes lines.
        if [ -z "$2" ] && [ -n "$3" ]; then exec cat; fi
        grep -vxF -f /dev/fd/3 || [ $? = 1 ]
    } 3<<EOF
$2
EOF
}

# with_block PATH BEGIN END CONTENT present|absent start|end: prints the file with or without the block.
with_block() {
    with_from=$(grep -nxF -e "$2" -- "$1") || :
    with_to=$(grep -nxF -e "$3" -- "$1") || :
    # If a marker occurs twice, the result is not a number, which is refused below.
    with_from=${with_from%":$2"} with_to=${with_to%":$3"}
    if [ -z "$with_from$with_to" ]; then
        if [ "$6" = start ]; then with_to=0; else with_to=$(grep -c '' -- "$1") || :; fi
        with_from=$((with_to + 1))
    elif ! [ "$with_from" -lt "$with_to" ] 2>/dev/null; then
        fail "$1 does not contain exactly one line $2 followed by one line $3"
    fi
    with_ends head -n "$((with_from - 1))" -- "$1"
    if [ "$5" = present ]; then
        printf '%s\n%s%s\n' "$2" "$4" "$3"
    fi
    tail -n "+$((with_to + 1))" -- "$1"
}

# can_store_in FOLDER: true if this user can write to the folder, or can create it.
can_store_in() {
    while [ ! -e "$1" ] && [ "$1" != "${1%/*}" ]; do set -- "${1%/*}"; done
    [ -d "$1/" ] && [ -w "$1/" ]
}

# owed_place: sets owed_file to the file for the pending triggers of this node; empty if this user cannot store them.
owed_place() {
    owed_file=/var/lib/suil/owed
    if [ "${suil_own:-$(id -u)}" = 0 ]; then
        # The file lies beside the list, unless an older suil has left triggers in the usual place, or that folder is unusable.
        owed_base=${XDG_STATE_HOME:-/var/lib}/suil
        if [ ! -e "$owed_file" ] && can_store_in "$owed_base"; then owed_file=$owed_base/owed; fi
    elif [ -n "${XDG_STATE_HOME:-}" ] && can_store_in "$XDG_STATE_HOME"; then
        owed_file=$XDG_STATE_HOME/suil/owed
    elif [ -z "${XDG_STATE_HOME:-}" ] && [ -d "${HOME:-}" ] && [ -w "$HOME" ]; then
        owed_file=$HOME/.local/state/suil/owed
    else
        owed_file=''
    fi
}

# owe LINES: records pending triggers, one `MODULE<tab>RESOURCE<tab>WHY<tab>ACTION` per line. A line that ends before WHY
# removes the trigger. The file exists only while there are pending triggers.
owe() {
    owed_place
    if [ -z "$owed_file" ]; then return 0; fi
    owe_tab='	'
    owe_left='' owe_new=''
    if [ -f "$owed_file" ]; then
        # The shell would read the file byte by byte, for each of hundreds of operations.
        owe_left=$(printf %s "$1" | awk -F '\t' 'NR == FNR { is_new[$1, $2] = 1; next } !(($1, $2) in is_new)' - "$owed_file") || exit 1
        owe_left=${owe_left:+$owe_left$lib_newline}
    fi
    owe_rest=$1
    while [ -n "$owe_rest" ]; do
        owe_line=${owe_rest%%"$lib_newline"*}
        owe_rest=${owe_rest#*"$lib_newline"}
        case $owe_line in *"$owe_tab") ;; *) owe_new=$owe_new$owe_line$lib_newline ;; esac
    done
    if [ -z "$owe_left$owe_new" ]; then
        rm -f -- "$owed_file"
        rmdir -- "${owed_file%/*}" 2>/dev/null || :
        return 0
    fi
    make_state_folder "${owed_file%/*}" || exit 1
    write_private_file "$owed_file.new" "$owe_left$owe_new" || exit 1
    mv -f -- "$owed_file.new" "$owed_file"
}

# make_state_folder PATH: creates the folder of suil's lists, if it is missing.
make_state_folder() {
    [ -d "$1" ] || { mkdir -p -- "$1" && chmod 700 -- "$1"; }
}

# write_private_file PATH TEXT: only the owner can read it.
write_private_file() (
    umask 077
    printf %s "$2" 2>/dev/null >|"$1" && exit 0
    # The printf of dash does not name the reason.
    private_said=$(printf %s "$2" | cat 2>&1 >|"$1") && exit 0
    rm -f -- "$1"
    fail "cannot write $1: ${private_said##*: }"
)
