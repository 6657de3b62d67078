# shellcheck shell=sh disable=SC2154,SC2030,SC2031,SC2034
# (The files of undo/ share their variables. Subshells keep their own.)
# Describes the things that a run has touched, and serves `suil undo`. No secret is printed, only digests.

# journal_describe FOLDER after|now: describes the paths in the log of a run on stdout, and its states on descriptor 3.
#   stat MODE ACCESS SIZE TIME PATH, link TARGET PATH, entries NUMBER PATH, attributes LIST PATH, and lines of sha256sum;
#   nothing for a missing path
#   `@TYPE KEY`, followed by the lines of the state, or by `@unread`
journal_describe() (
    journal_run=$1 journal_when=$2 journal_status=0
    journal_field="\([^$fact_tab]*\)"
    journal_items=$(sed -n -e "s/^[0-9]*${fact_tab}path$fact_tab$journal_field.*/\1/p" \
        -e "s/^[0-9]*${fact_tab}state$fact_tab/@/p" \
        -e "s/^[0-9]*${fact_tab}reaction$fact_tab$journal_field.*/+unit$fact_tab\1$fact_tab-/p" "$1/log") || exit 1
    # A path can only return if its folder still exists.
    [ "$2" != now ] || journal_items=$(printf '%s\n' "$journal_items" | awk '!seen[$0]++; /^\// && sub(/\/[^\/]*$/, "") && !seen[$0]++')
    journal_describe_items
    exit "$journal_status"
)

# journal_describe_items: for the lines of journal_items.
journal_describe_items() {
    IFS=$lib_newline
    set -f
    # `set -- "$@" PATH` would copy the whole list for each path.
    journal_batch='' journal_length=0
    for journal_item in $journal_items; do
        case $journal_when$journal_item in
        after+*) ;;
        *@*"$fact_tab"* | *+*"$fact_tab"*) journal_describe_state "${journal_item#?}" >&3 || journal_status=1 ;;
        *\\*) journal_describe_odd_path "$journal_item" || journal_status=1 ;;
        *) journal_batch=$journal_batch$journal_item$lib_newline journal_length=$((journal_length + 1)) ;;
        esac
        [ "$journal_length" -lt 250 ] || journal_describe_batch || journal_status=1
    done
    [ "$journal_length" = 0 ] || journal_describe_batch || journal_status=1
}

# journal_describe_state 'TYPE KEY FILE': a state may have its own account of what the run has left.
journal_describe_state() {
    index_add_new described "${1%"$fact_tab"*}" || return 0
    journal_key=${1#*"$fact_tab"}
    printf '@%s\n' "${1%"$fact_tab"*}" || return 1
    if [ "$journal_when" = after ] && [ -f "$journal_run/${1##*"$fact_tab"}-after" ]; then
        cat -- "$journal_run/${1##*"$fact_tab"}-after"
        return
    fi
    journal_unescape "${journal_key%"$fact_tab"*}"
    IFS=" $fact_tab$lib_newline"
    set +f
    service_known=''
    "state_read_${1%%"$fact_tab"*}" "$journal_text" 2>/dev/null || echo @unread
    IFS=$lib_newline
    set -f
}

journal_stat="stat$fact_tab%f$fact_tab%u:%g:%a$fact_tab%s$fact_tab%Y"

# journal_describe_batch: describes the paths in journal_batch, and empties it. A large file is known by its size and its time.
# shellcheck disable=SC2086 # lists are split into lines, and lines into fields
journal_describe_batch() {
    journal_found=$(stat -c "$journal_stat$fact_tab%n" -- $journal_batch 2>/dev/null)
    journal_batch='' journal_length=0 journal_files='' journal_with_attributes=''
    printf '%s\n' "$journal_found" || return 1
    for journal_line in $journal_found; do
        # dash splits a line much faster than it cuts one with patterns.
        IFS=$fact_tab
        set -- $journal_line
        IFS=$lib_newline
        case $2 in
        8???) [ "$4" -gt "$((journal_most_kib * 1024))" ] || journal_files=$journal_files$6$lib_newline ;;
        *) journal_describe_other "$6" "$6" ;;
        esac
        case $2 in [48]???) journal_with_attributes=$journal_with_attributes$6$lib_newline ;; esac
    done

    [ -z "$journal_with_attributes" ] || attributes_list $journal_with_attributes
    [ -z "$journal_files" ] || sha256sum -- $journal_files 2>/dev/null || printf '\n'
}

# journal_describe_odd_path ESCAPED: for a name with a tab, a line break or a backslash.
journal_describe_odd_path() {
    journal_unescape "$1"
    set -- "$1" "$journal_text"
    journal_found=$(stat -c "$journal_stat" -- "$2" 2>/dev/null) || return 0
    printf '%s\t%s\n' "$journal_found" "$1"
    if [ -f "$2" ] && [ ! -L "$2" ] && journal_found=$(sha256sum <"$2"); then printf '\\%s  %s\n' "${journal_found%% *}" "$1"; fi
    journal_describe_odd_attributes "$1"
    journal_describe_other "$2" "$1"
}

# journal_describe_other PATH ESCAPED
journal_describe_other() {
    if [ -L "$1" ]; then
        journal_escape "$(readlink -- "$1")"
        printf 'link\t%s\t%s\n' "$journal_text" "$2"
    elif [ "$journal_when" = now ] && [ -d "$1" ]; then
        journal_count=0
        set +f
        for journal_path in "$1"/* "$1"/.[!.]* "$1"/..?*; do
            if [ -e "$journal_path" ] || [ -L "$journal_path" ]; then journal_count=$((journal_count + 1)); fi
        done
        set -f
        printf 'entries\t%s\t%s\n' "$journal_count" "$2"
    fi
}

# journal_report NUMBER: prints the log of a run, and the paths and states before it, after it and now, each after a line `%NAME`.
journal_report() (
    journal_place
    cd -- "$journal_top/$1" || exit 1
    journal_damage=$(journal_list_damage)
    if [ -n "$journal_damage" ]; then
        printf '%%damaged\n%s\n' "$journal_damage"
        exit
    fi

    journal_states=$suil_folder/states-now
    echo %log && cat log && echo || exit 1
    if [ -f health ]; then echo %health && cat health; fi
    echo %now-paths && journal_describe "$PWD" now 3>|"$journal_states" || exit 1
    echo %now-states && journal_hide_secrets <"$journal_states" && rm -f -- "$journal_states"
    ! grep -q -e "${fact_tab}state${fact_tab}user$fact_tab" -e "${fact_tab}state${fact_tab}group$fact_tab" log || account_list_numbers
    if [ -e sealed ]; then
        echo %after-paths && cat after-paths && echo && echo %after-states && journal_hide_secrets <after-states || exit 1
    fi
    echo %before-states
    sed -n "s/^[0-9]*${fact_tab}state$fact_tab.*$fact_tab//p" log | sort -u | while IFS= read -r journal_name; do
        [ ! -f "$journal_name" ] || { printf '%s\n' "@$journal_name" && journal_hide_secrets <"$journal_name"; }
    done
    echo %before-paths
    journal_when=before
    journal_items=$(sed -n "s/^[0-9]*${fact_tab}path$fact_tab.*${fact_tab}copy$fact_tab//p" log)
    journal_describe_items
)

journal_hide_secrets() {
    while IFS= read -r journal_line; do
        case $journal_line in
        '!'*)
            # Most such lines are equal in all accounts, and after the run and now.
            if ! index_get digest "$journal_line"; then
                index_value=$(printf %s "$suil_name$journal_line" | sha256sum)
                index_add digest "$journal_line" "$journal_line:$index_value"
            fi
            printf '%s\t%s\n' "${journal_line%%"$fact_tab"*}" "$index_value"
            ;;
        *) printf '%s\n' "$journal_line" ;;
        esac
    done
}

# journal_show NUMBER COPY PATH: prints `%`, and the lines of PATH after `<` and of the copy after `>`, if all users can get to PATH.
journal_show() (
    echo %
    journal_place
    go_beside "$3" && open_entry || exit 0
    journal_above=$PWD
    while [ -n "${journal_above%/}" ]; do
        case $(stat -c %A -- "$journal_above") in *[xt]) journal_above=${journal_above%/*} ;; *) exit 0 ;; esac
    done
    sed 's/^/</' "$entry_at" && echo && sed 's/^/>/' "$journal_top/$1/$2" && echo
) 2>/dev/null

# journal_use NUMBER COMMAND…: runs a function that reads files of the journal, with the files of this earlier run.
journal_use() (
    journal_place
    journal_source=$journal_top/$1
    shift
    "$@"
)

# journal_mark_undone FILE: the script has run, so an undo that is repeated leaves it out.
journal_mark_undone() {
    printf '\n%s\tran\t%s\n' "${1%%-*}" "$1" >>"$journal_source/log"
}

# journal_select_entries ID…: prints the records `list` of these operations. Thousands of them are too many for journal_select.
journal_select_entries() {
    printf '%s\n' "$@" | awk -F '\t' 'NR == FNR { chosen[$0] = 1; next } $2 == "list" && ($1 in chosen)' - "$journal_source/log"
}

# journal_mark_reverted ID…: these operations are undone, and the rest of their run stays.
journal_mark_reverted() {
    journal_restore_list "$(journal_select_entries "$@")"
    for journal_id; do printf '\n%s\tundone\n%s\treverted\n' "$journal_id" "$journal_id"; done >>"$journal_source/log"
}

# journal_mark_redone ID…: these operations are in force again, so a later undo must run their scripts.
journal_mark_redone() {
    for journal_id; do printf '\n%s\tredone\n' "$journal_id"; done >>"$journal_source/log"
}

# journal_finish ID…: restores the entries that these operations have changed in the list, and removes the run from the journal.
# Of all other operations, only the removed entries return: their resources may be back, too.
journal_finish() {
    journal_restore_list "$(journal_select_entries "$@" && grep -v "${fact_tab}gone\$" "$journal_source/log")"
    journal_remove "$journal_source"
}
