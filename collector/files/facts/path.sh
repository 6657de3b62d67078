# shellcheck shell=sh disable=SC2030,SC2031,SC2034,SC2154
# (These checks do not see what eval reads and sets, and that a subshell is the body of one function on purpose.)
# The facts of paths. Needs common/facts.sh.

# facts_path ID PATH WANT…
#
# WANT: `-` no digest; `+` digest and content (up to 10 MiB); a sha256: digest, and content (up to 64 KiB) only where
# it differs; `=` and a sha256: digest only.
# Fields: type (file, directory, link, other, missing), stat (a raw line), uid and gid of this session; for a link
# target, to_stat, and stray (why it is not followed); sha256 (empty: none), content; real if the path contains a symlink:
# the resolved path.
#
# One call of stat and one of sha256sum handle all paths. The shell itself checks whether they exist, since the messages
# and exit codes of these tools differ.
facts_path() (
    own_ids
    fact_uid=uid=$own_uid fact_gid=gid=$own_gid
    IFS=$fact_newline
    set -f
    fact_at=0 fact_turn=id fact_all='' fact_links='' fact_sums='' fact_count=0 fact_link_count=0
    fact_folder=/ fact_led='' fact_format=$fact_stat
    for fact_word; do
        fact_at=$((fact_at + 1))
        case $fact_turn in
        id) fact_turn=path ;;
        path)
            fact_turn=want fact_path=$fact_word fact_type=missing
            if [ "${fact_path%/*}" != "$fact_folder" ]; then fact_enter "${fact_path%/*}"; fi
            if [ -n "$fact_led" ]; then
                eval "fact_led_$fact_at=\$fact_led"
                case $fact_led in /*) ;; *) fact_path=/dev/null/ ;; esac
            fi
            if [ -L "$fact_path" ]; then
                # With the quoted path and target.
                fact_type=dangling fact_format=$fact_stat:%N
                if [ -e "$fact_path" ]; then
                    fact_type='link'
                    fact_links="$fact_links \"\${$fact_at}\"" fact_link_count=$((fact_link_count + 1))
                fi
            elif [ -f "$fact_path" ]; then
                fact_type='file'
            elif [ -d "$fact_path" ]; then
                fact_type=directory
            elif [ -e "$fact_path" ]; then
                fact_type=other
            fi
            if [ "$fact_type" != missing ]; then
                fact_all="$fact_all \"\${$fact_at}\"" fact_count=$((fact_count + 1))
            fi
            eval "fact_type_$fact_at=\$fact_type"
            ;;
        want)
            fact_turn=id
            # Some tools escape unusual file names, so these files are handled separately.
            case $fact_path in *\\* | *"$fact_newline"*) continue ;; esac
            if [ "$fact_word" != - ] && [ -f "$fact_path" ]; then
                fact_sums="$fact_sums \"\${$((fact_at - 1))}\""
            fi
            ;;
        esac
    done
    fact_lines=''
    [ -z "$fact_all" ] || eval "fact_lines=\$(stat -c '$fact_format' --$fact_all 2>/dev/null)"
    fact_keep stat "$fact_lines"
    [ "$fact_kept" = "$fact_count" ] || fact_kept_stat=no
    fact_lines=''
    [ -z "$fact_links" ] || eval "fact_lines=\$(stat -L -c '$fact_stat' --$fact_links 2>/dev/null)"
    fact_keep to "$fact_lines"
    [ "$fact_kept" = "$fact_link_count" ] || fact_kept_to=no
    fact_lines=''
    [ -z "$fact_sums" ] || eval "fact_lines=\$(sha256sum --$fact_sums 2>/dev/null)"
    fact_keep sum "$fact_lines"
    fact_stat_at=0 fact_to_at=0 fact_sum_at=0 fact_at=0 fact_turn=id
    for fact_word; do
        fact_at=$((fact_at + 1))
        case $fact_turn in
        id) fact_turn=path fact_id=$fact_word ;;
        path) fact_turn=want fact_path=$fact_word ;;
        want)
            fact_turn=id
            eval "fact_type=\$fact_type_$((fact_at - 1)) fact_led=\${fact_led_$((fact_at - 1))-}"
            fact_path_answer "$fact_id" "$fact_path" "$fact_word" "$fact_type"
            ;;
        esac
    done
)

# fact_keep NAME LINES: keeps the lines as fact_NAME_1, …; sets fact_kept to their number.
fact_keep() {
    fact_kept=0
    for fact_line in $2; do
        fact_kept=$((fact_kept + 1))
        eval "fact_$1_$fact_kept=\$fact_line"
    done
    eval "fact_kept_$1=\$fact_kept"
}

# fact_enter FOLDER: sets fact_led to the resolved path of FOLDER, with a slash at the end; empty if FOLDER contains no
# symlink; an error message if a symlink is not followed.
fact_enter() {
    fact_folder=$1 fact_led=''
    CDPATH='' cd -P -- "$1/" 2>/dev/null || return 0
    if [ "${PWD%/}" != "$1" ]; then fact_led=$( (go_to "${1:-/}" && printf '%s/' "${PWD%/}") 2>&1) || :; fi
}

# fact_link PATH: sets fact_stray to the reason why the symlink at PATH is not followed; empty if it is followed.
fact_link() {
    fact_stray='' fact_owner=${fact_here#*:}
    case ${fact_owner%%:*} in
    0 | "$own_uid")
        # Any other target may lead through a symlink of a user.
        case $fact_real in '' | "$fact_target" | "${1%/*}/$fact_target") if [ -O "${1%/*}/" ]; then return 0; fi ;; esac
        ;;
    esac
    fact_stray=$( (end_of_links "$1" >/dev/null) 2>&1) || :
}

# fact_path_answer ID PATH WANT TYPE
fact_path_answer() {
    case $fact_led in
    '' | /*) ;;
    *)
        fact_unknown "$1" "$fact_led"
        return
        ;;
    esac
    if [ "$4" = missing ]; then
        fact_gone "$1" "$2"
        return
    fi
    fact_next_stat stat "$2" -c || {
        fact_unknown "$1" "${fact_line:-stat printed nothing about $2}"
        return
    }
    fact_type=$4 fact_here=$fact_line fact_to='' fact_sum='' fact_target=$fact_name
    case $fact_type in
    link | dangling)
        fact_read_link "$2" || {
            fact_unknown "$1" "readlink cannot read $2"
            return
        }
        fact_link "$2"
        if [ "$fact_type" = 'link' ]; then
            fact_next_stat to "$2" -Lc || {
                fact_unknown "$1" "${fact_line:-stat printed nothing about the target of $2}"
                return
            }
            fact_to=$fact_line
        fi
        fact_type='link'
        ;;
    esac
    if [ "$3" != - ] && [ -f "$2" ]; then
        fact_next_sum "$2" || {
            fact_unknown "$1" "$fact_line"
            return
        }
        fact_sum=$fact_line
    fi
    if [ "$fact_type" = 'link' ] && [ -n "$fact_stray" ]; then fact_sum=''; fi
    # The most frequent answer is written in one call.
    if [ "$fact_type" != 'link' ] && [ -z "$fact_led" ]; then
        case $fact_sum in
        '' | "${3#=}")
            printf '>%s\0type=%s\0stat=%s\0%s\0%s\0sha256=%s\0.\0' \
                "$1" "$fact_type" "$fact_here" "$fact_uid" "$fact_gid" "$fact_sum"
            return
            ;;
        esac
    fi
    fact_open "$1"
    fact_field "type=$fact_type" "stat=$fact_here" "$fact_uid" "$fact_gid" "sha256=$fact_sum"
    if [ "$fact_type" = 'link' ]; then
        fact_field "target=$fact_target" "real=$fact_real" "to_stat=$fact_to" ${fact_stray:+"stray=$fact_stray"}
    else
        fact_real=$2
        if [ -n "$fact_led" ]; then
            fact_real=$fact_led${2##*/}
            fact_field "real=$fact_real"
        fi
    fi
    if [ -n "$fact_sum" ]; then fact_path_content "$2" "$3"; fi
    fact_close
}

# fact_path_content PATH WANT
fact_path_content() {
    case $2 in
    +) fact_most=10485760 ;;
    =* | "$fact_sum") return 0 ;;
    *) fact_most=65536 ;;
    esac
    fact_size=${fact_to:-$fact_here}
    fact_size=${fact_size#*:*:*:}
    if [ "${fact_size%%:*}" -gt "$fact_most" ]; then return 0; fi
    if [ "${fact_size%%:*}" -le 512 ] && [ -O "${fact_real%/*}/" ] && fact_short_text "$1" "${fact_size%%:*}"; then return 0; fi
    if [ -O "${fact_real%/*}/" ]; then
        fact_base64 content <"$1"
    elif ! (go_beside "$fact_real" && open_entry && fact_base64 content <"$entry_at") 2>/dev/null; then
        fact_field "error=$1 was replaced while suil read it"
    fi
}

# fact_short_text PATH SIZE: the content of a short file, read without a process. Status 1: it is no plain text.
fact_short_text() {
    fact_text=''
    { while IFS= read -r fact_line; do fact_text=$fact_text$fact_line$fact_newline; done; } 2>/dev/null <"$1" || return 1
    fact_text=$fact_text$fact_line
    # The shell leaves out bytes that it cannot keep.
    case $fact_text in *[!\ -~"$fact_tab$fact_newline"]*) return 1 ;; esac
    [ "${#fact_text}" = "$2" ] || return 1
    fact_field "content=$fact_text"
}

# fact_read_link PATH: sets fact_target to the target of the symlink, and fact_real to its path after following all
# symlinks; empty if it cannot be resolved. Before, fact_target is what stat printed: `'PATH' -> 'TARGET'`, or nothing.
fact_read_link() {
    fact_target=${fact_target##*" -> "} fact_real=''
    case $fact_target in
    "'"*"'" | "\`"*"'") fact_target=${fact_target#?} fact_target=${fact_target%?} ;;
    *) fact_target='' ;;
    esac
    # Every version of stat quotes other characters differently.
    case $fact_target in
    '' | *[!a-zA-Z0-9._/+@%=:,-]*)
        # The dot protects line ends at the end of a target.
        fact_target=$(readlink -- "$1" && printf .) || return 1
        fact_target=${fact_target%"$fact_newline".}
        ;;
    /*) fact_real=$fact_target ;;
    *) if [ -z "$fact_led" ]; then fact_real=${1%/*}/$fact_target; fi ;;
    esac
    case $fact_real/ in / | *//* | */./* | */../*) fact_real='' ;; esac
    # Most targets contain no symlink, which the kernel reports without a process.
    if [ -z "$fact_real" ] || [ -L "$fact_real" ] || ! CDPATH='' cd -P -- "${fact_real%/*}/" 2>/dev/null ||
        [ "${PWD%/}" != "${fact_real%/*}" ]; then
        fact_resolve "$1"
    fi
}

# fact_resolve PATH: sets fact_real to the path after following all symlinks; empty if it cannot be resolved.
fact_resolve() {
    fact_real=$(readlink -f -- "$1" 2>/dev/null && printf .) || fact_real=
    fact_real=${fact_real%"$fact_newline".}
    if [ -n "$fact_real" ]; then return; fi
    # busybox does not resolve a link to a missing file.
    fact_real=$(end_of_links "$1" 2>/dev/null && printf .) || fact_real=
    fact_real=${fact_real%.}
}

# fact_gone ID PATH: a path counts as missing only if all of its parent folders could be searched.
fact_gone() {
    if fact_can_search "$2"; then
        fact "$1" type=missing "$fact_uid" "$fact_gid" ${fact_led:+"real=$fact_led${2##*/}"}
    else
        fact_unknown "$1" "cannot search ${fact_above:-/}: permission denied"
    fi
}

# fact_can_search PATH: fails if the nearest existing folder above PATH, fact_above, cannot be searched.
fact_can_search() {
    fact_above=$1
    while :; do
        fact_above=${fact_above%/*}
        if [ -z "$fact_above" ]; then break; fi
        if [ -e "$fact_above" ] || [ -L "$fact_above" ]; then break; fi
    done
    [ ! -d "$fact_above/" ] || [ -x "$fact_above/" ]
}

# fact_next_stat NAME PATH OPTION: sets fact_line to the next line of a batch. If the batch is incomplete, because a
# file has just been removed, requests this path separately. Sets fact_name to the quoted path, if there is one.
fact_next_stat() {
    eval "fact_kept=\$fact_kept_$1"
    if [ "$fact_kept" = no ]; then
        fact_line=$(stat "$3" "$fact_stat" -- "$2" 2>&1) || return 1
    else
        eval "fact_$1_at=\$((fact_$1_at + 1))"
        eval "eval \"fact_line=\\\$fact_$1_\$fact_$1_at\""
    fi
    fact_name=''
    case $fact_line in
    ?*:?*:?*:?*:*:*:*:*)
        fact_name=${fact_line#*:*:*:*:*:*:*:}
        fact_line=${fact_line%":$fact_name"}
        ;;
    esac
    case $fact_line in *[!0-9a-f]*:*:*:*:*:*:*) return 1 ;; ?*:?*:?*:?*:*:*:*) ;; *) return 1 ;; esac
}

# fact_next_sum PATH: sets fact_line to the digest, or to the tool's error message.
fact_next_sum() {
    fact_sum_next=$((fact_sum_at + 1))
    if [ "$fact_sum_next" -le "$fact_kept_sum" ]; then
        eval "fact_line=\$fact_sum_$fact_sum_next"
        case $fact_line in
        *"  $1" | *" *$1")
            fact_line=${fact_line%% *} fact_sum_at=$fact_sum_next
            fact_is_sum && return
            ;;
        esac
    fi
    need sha256sum || {
        fact_line='needs sha256sum'
        return 1
    }
    fact_line=$({ sha256sum <"$1"; } 2>&1) || return 1
    fact_line=${fact_line%% *}
    fact_is_sum
}

fact_is_sum() {
    case $fact_line in *[!0-9a-f]*) return 1 ;; esac
    [ "${#fact_line}" = 64 ]
}
