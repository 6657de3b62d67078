# shellcheck shell=sh disable=SC2154,SC2030,SC2031
# The list of resources that suil manages on a node, one `KIND<tab>NAME<tab>ORIGIN<tab>NODE` per line. ORIGIN is `made`
# or `found`, and NODE is the name of this machine in the data. Needs common/texts.sh, which also sets owed_file.

# managed_place: sets managed_file to the list of this node; empty if this user cannot store one.
managed_place() {
    owed_place
    managed_file=${owed_file:+${XDG_STATE_HOME:-${owed_file%/suil/owed}}/suil/managed}
}

# installation_place: sets installation_file to the record of packages/installations.sh, or to /dev/null if the node has none.
installation_place() {
    managed_place
    installation_file=${managed_file%/*}/installations
    { [ -n "$managed_file" ] && [ -f "$installation_file" ]; } || installation_file=/dev/null
}

# managed_before NODE LINES: stores the changes that managed_after makes to the list, one
# `KIND<tab>NAME<tab>ORIGIN<tab>PATH` per line. The ORIGIN `gone` removes the entry. If PATH exists before the
# operation, suil did not create it; if it ends in a slash, it then gets no entry at all. For an account, PATH is `passwd:NAME`
# or `group:NAME`: a package may have brought it.
managed_before() {
    managed_tab='	'
    managed_end='
'
    managed_node=$1 managed_claims=/dev/null
    if [ -d "${suil_folder:-}" ] && { printf '%s\n' "$1" >|"$suil_folder/managed-node"; } 2>/dev/null; then
        managed_claims=$suil_folder/claims
    fi
    managed_new=$(managed_claim_paths "$2")$managed_end
}

# managed_claim_paths LINES: prints the lines without PATH. Notes the missing paths for managed_recover, until the step ends.
managed_claim_paths() {
    IFS=$managed_end
    set -f
    for managed_line in $1; do
        managed_path=${managed_line##*"$managed_tab"}
        managed_line=${managed_line%"$managed_tab"*}
        if managed_exists "$managed_path"; then
            case $managed_path in */) continue ;; esac
            managed_line=${managed_line%"$managed_tab"*}${managed_tab}found
        elif [ -n "$managed_path" ]; then
            printf '%s\t%s\n' "${managed_line%"$managed_tab"*}" "$managed_path" 2>/dev/null >>"$managed_claims" || :
        fi
        printf '%s\n' "$managed_line"
    done
}

managed_exists() {
    case $1 in passwd:* | group:*)
        awk -F : -v name="${1#*:}" '$1 "" == name { found = 1; exit } END { exit !found }' "/etc/${1%%:*}"
        return
        ;;
    esac
    [ -e "$1" ] || [ -L "$1" ]
}

# managed_content PATH ESCAPED: adds an entry with the digest of the file to the changes.
managed_content() {
    managed_sum=$(sha256sum <"$1") || managed_sum=unknown
    managed_new="${managed_new}content$managed_tab${managed_sum%% *} $2${managed_tab}made$managed_end"
}

# managed_later: as managed_after, but only notes the changes in the session's private folder. So the list is written
# once for many quick operations.
managed_later() {
    if managed_defer; then managed_note "$managed_new"; else managed_after; fi
}

managed_defer() {
    { [ -s "${suil_folder:-/dev/null}/managed-node" ] && printf %s "$managed_new" >>"$suil_folder/managed"; } 2>/dev/null
}

# managed_recover FOLDER: at the end of a session. If a step was killed, the paths that it has made so far count as well.
managed_recover() {
    if [ -s "$1/claims" ]; then
        while IFS= read -r managed_line; do
            managed_path=${managed_line##*"$fact_tab"}
            if managed_exists "$managed_path"; then printf '%smade\n' "${managed_line%"$managed_path"}"; fi
        done <"$1/claims" >>"$1/managed"
    fi
    [ ! -s "$1/managed" ] || managed_flush "$1"
}

# managed_flush FOLDER: writes the changes that were noted in the private folder of a session.
managed_flush() (
    [ -s "$1/managed" ] && IFS= read -r managed_node <"$1/managed-node" || exit 0
    managed_store <"$1/managed" || exit 0
    true >|"$1/managed"
)

# managed_keep_unsaved FOLDER: moves the changes that the list had no room for out of a session's folder. A later session tries again.
managed_keep_unsaved() {
    [ ! -s "$1/managed" ] || { mkdir -m 700 -- "$1-list" && cp -- "$1/managed" "$1/managed-node" "$1/owner" "$1-list"; }
}

# managed_after: writes the list. An entry with `made` does not change if the resource is found again.
managed_after() {
    managed_note "$managed_new"
    managed_flush "${suil_folder:-/dev/null}"
    # The operation has succeeded, so a failure here does not fail it.
    printf %s "$managed_new" 2>/dev/null | managed_store || managed_defer || :
    managed_new=''
}

# managed_store: writes the list with the changes on stdin.
managed_store() {
    managed_place
    if [ -z "$managed_file" ] || managed_write; then return 0; fi
    rm -f -- "$managed_file.new"
    printf '%s\n' "cannot write $managed_file" >&2
    return 1
}

# managed_merge: prints the list with the changes on stdin. Lists have thousands of lines, too many for the shell.
managed_merge() {
    managed_old=$managed_file
    [ -f "$managed_old" ] || managed_old=/dev/null
    export managed_node
    # shellcheck disable=SC2016 # for awk
    checked_awk '
# With a pattern that ends in `*$`, mawk takes 200 times as long.
function key_of(line, fields, count) {
    count = split(line, fields, "\t")
    return substr(line, 1, length(line) - length(fields[count]))
}
BEGIN {
    end = "\t" ENVIRON["managed_node"]
    size = length(end)
}
is_new {
    key = key_of($0)
    word = substr($0, length(key) + 1)
    # A full disk may have left a part of the last line.
    if (key == "" || word !~ /^(made|found|gone)$/) next
    if (!(key in origin)) keys[++news] = key
    if (word != "found") replaced[key] = 1
    if (word != "found" || origin[key] != "made") origin[key] = word
    next
}
length($0) < size || substr($0, length($0) - size + 1) != end {
    print
    next
}
{
    key = key_of(substr($0, 1, length($0) - size))
    if (key in replaced) next
    known[key] = 1
    own[++olds] = $0
}
END {
    for (n = 1; n <= olds; n++) print own[n]
    for (n = 1; n <= news; n++) {
        key = keys[n]
        if (origin[key] != "gone" && !(key in known)) print key origin[key] end
    }
}' is_new=1 - is_new=0 "$managed_old"
}

# managed_keep_packages: removes packages from managed_new that are not installed. A failed transaction may have
# installed some of them.
managed_keep_packages() {
    managed_rest=$(printf %s "$managed_new" | grep "^package$managed_tab")$managed_end managed_new=''
    while [ -n "$managed_rest" ]; do
        managed_line=${managed_rest%%"$managed_end"*}
        managed_rest=${managed_rest#*"$managed_end"}
        case $managed_line in package"$managed_tab"*"${managed_tab}made") ;; *) continue ;; esac
        managed_key=${managed_line#*"$managed_tab"} managed_key=${managed_key%"$managed_tab"*}
        if need dpkg-query; then
            case $(dpkg-query -W -f '${db:Status-Status}' -- "$managed_key" 2>/dev/null) in
                '' | not-installed* | config-files*) continue ;;
            esac
        elif need rpm; then
            rpm -q -- "$managed_key" >/dev/null 2>&1 || continue
        else
            apk info -e -- "$managed_key" >/dev/null 2>&1 || continue
        fi
        managed_new=$managed_new$managed_line$managed_end
    done
}

managed_write() {
    make_state_folder "${managed_file%/*}" && (umask 077 && managed_merge >|"$managed_file.new") &&
        mv -f -- "$managed_file.new" "$managed_file"
}

# managed_of NODE: the lines of the list with this name, without the name. Sets managed_others to the first line of each other name, and
# to its workspace.
managed_of() {
    known_read
    managed_tab='	' managed_ifs=$IFS managed_others='' managed_other=$1
    IFS=$fact_newline
    set -f
    for managed_line in $known_lines; do
        case $managed_line in "$managed_file:"*) managed_line=${managed_line#"$managed_file:"} ;; *) continue ;; esac
        case $managed_line in
            *"$managed_tab$1") printf '%s\n' "${managed_line%"$managed_tab$1"}" ;;
            *"$managed_tab"*"$managed_tab"*"$managed_tab"*)
                case $managed_line in workspace"$managed_tab"*) ;; *"$managed_tab$managed_other") continue ;; esac
                managed_other=${managed_line##*"$managed_tab"} managed_others=$managed_others$managed_line$fact_newline
                ;;
            # A damaged line: suil says so.
            *) printf '%s\n' "$managed_line" ;;
        esac
    done
    set +f
    IFS=$managed_ifs
}

# facts_managed ID NODE: the list of managed resources for the machine that the data calls NODE.
facts_managed() {
    while [ $# -ge 2 ]; do
        managed_place
        if [ -z "$managed_file" ]; then
            fact "$1" state=nowhere
        elif [ -d "${managed_file%/*}" ] && [ ! -x "${managed_file%/*}" ]; then
            fact_unknown "$1" "cannot enter ${managed_file%/*}"
        elif [ ! -e "$managed_file" ]; then
            managed_above=$managed_file
            while [ ! -e "$managed_above/" ] && [ ! -f "$managed_above" ]; do managed_above=${managed_above%/*}; done
            if [ -d "$managed_above/" ] && [ -w "$managed_above/" ]; then fact "$1" state=nothing; else fact "$1" state=nowhere; fi
        elif [ ! -f "$managed_file" ] || [ ! -r "$managed_file" ]; then
            fact_unknown "$1" "cannot read $managed_file"
        else
            fact_open "$1"
            fact_field state=something
            # One field, written in parts, so that no process is needed.
            printf 'managed='
            managed_of "$2"
            printf '\0'
            [ -z "$managed_others" ] || fact_field "others=$managed_others"
            fact_close
        fi
        shift 2
    done
}
