# shellcheck shell=sh disable=SC2154
# (common/base.sh sets entry_at.)
# The facts of unpacked archives. The mark of /opt/app is /opt/.app.archive. Its first line identifies the archive. Then
# come `OWNER:GROUP` as in the data, and the output of archive_listing. Marks of earlier versions have only the first line.

# facts_archive ID FOLDER: the state of the folder, and its mark. `accounts` has words `OWNER:GROUP` from which the mark
# may have been made.
facts_archive() {
    while [ $# -ge 2 ]; do
        if ! fact_real=$(real_path "$2" 2>&1); then
            fact_unknown "$1" "$fact_real"
        elif fact_lines=$( (archive_open_mark "$2" && printf '%s\n%s ' "$archive_mark" "$archive_accounts") 2>&1); then
            fact "$1" "state=$(fact_folder "$2")" "mark=${fact_lines%%"$fact_newline"*}" \
                "accounts=${fact_lines#*"$fact_newline"}$(stat -L -c '%U:%G %u:%g' -- "$2" 2>/dev/null)"
        else
            fact_unknown "$1" "$fact_lines"
        fi
        shift 2
    done
}

# facts_archive_additions ID FOLDER: the output of archive_additions, as a list.
facts_archive_additions() {
    while [ $# -ge 2 ]; do
        if [ -d "$2" ]; then fact_list "$1" 100 archive_additions "$2"; else fact "$1" count=0 list=; fi
        shift 2
    done
}

# archive_open_mark FOLDER: opens the mark as entry_at, and sets archive_mark and archive_accounts; empty without a mark.
archive_open_mark() {
    archive_mark='' archive_accounts=''
    set -- "${1%/*}/.${1##*/}.archive"
    if [ ! -e "$1" ] && [ ! -L "$1" ]; then return 0; fi
    go_beside "$1" && open_entry || return 1
    { read -r archive_mark && read -r archive_accounts; } <"$entry_at" || :
}

# archive_listing [FORMAT]: prints `TIME SIZE PATH` for everything in the working folder. FORMAT of stat comes before the
# lines of files.
archive_listing() {
    TZ=UTC0 find . -xdev -mindepth 1 -type d -exec stat -c '0 0 %n' '{}' + -o -exec stat -c "${1:-}%Y %s %n" '{}' +
}

# archive_unpacked: prints the listing of the open mark. If it has none, the files in the working folder whose inodes have
# not changed since the mark was written are from the archive.
archive_unpacked() {
    if [ -n "$archive_accounts" ]; then
        sed 1,2d "$entry_at"
        return
    fi
    archive_listing '%z|' | awk -F'|' -v written="$(TZ=UTC0 stat -L -c %y "$entry_at")" '
        /^0 0 / { print; next }
        $1 <= written { print substr($0, length($1) + 2) }'
}

# archive_additions FOLDER: prints the files that were changed since the archive was unpacked. After them come the added paths, each
# with a slash at its end, and without what is in them.
archive_additions() (
    if [ -L "$1" ] || [ ! -d "$1" ]; then exit 0; fi
    archive_open_mark "$1" && [ -n "$archive_mark" ] && go_to "$1" || exit 1
    { archive_unpacked; echo /; archive_listing; } | awk '
        $0 == "/" { is_now = 1; next }
        { path = $0 }
        !sub(/^[^ ]* [^ ]* \./, ".", path) { next }
        !is_now { unpacked[$0] = 1; is_old[path] = 1; next }
        !(path in is_old) { is_added[path] = 1; next }
        !($0 in unpacked) { print path }
        END {
            for (path in is_added) {
                folder = path
                sub("/[^/]*$", "", folder)
                if (!(folder in is_added)) print path "/"
            }
        }'
)
