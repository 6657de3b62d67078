# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets fact_tab.)
# Seals a run with digests, so that an undo never trusts a damaged journal.
#
# The file `digests` begins with the number of lines in the log, since an undo adds marks to it later. Then it has a line for the log, lines
# for the content and the access of each other file, and `end`. A command may still change its notes, so they are left out.

# journal_seal FOLDER
journal_seal() (
    cd -- "$1" && seal_length=$(wc -l <log) && journal_list_digests "$seal_length" >|digests && true >|sealed
)

# journal_list_digests LINES: for the run in the working folder.
journal_list_digests() {
    seal_digest=$(sed -n "1d; ${1}{p;q;}; p" log | sha256sum)
    printf '%s\n%s  ./log\n' "$1" "${seal_digest%% *}" || return 1

    find . \( -path './*-notes' ! -path './*/*' -o -path ./log -o -path ./digests -o -path ./sealed \) -prune -o \
        -type l -exec stat -c '%u:%g  %N' '{}' + -o -type f -exec stat -c '%u:%g:%a  %n' '{}' + -exec sha256sum '{}' + 2>/dev/null
    echo end
}

# journal_list_damage: prints the names of the damaged files of the run in the working folder. An older suil wrote no digests, and no
# time limit into the first line.
journal_list_damage() {
    [ -e sealed ] || [ "$(tail -n 1 digests 2>/dev/null)" = end ] || return 0
    for seal_name in after-paths after-states; do [ -f "$seal_name" ] || printf '%s\n' "$seal_name"; done

    IFS=$fact_tab read -r _ _ _ _ _ _ seal_time_limit <log
    [ -n "$seal_time_limit" ] || [ -e digests ] || return 0
    if [ "$(tail -n 1 digests 2>/dev/null)" != end ] || ! read -r seal_length <digests || ! [ "$seal_length" -gt 0 ] 2>/dev/null; then
        echo digests
        return
    fi

    [ "$(wc -l <log)" -ge "$seal_length" ] || { echo log && return; }
    journal_list_digests "$seal_length" | awk '
        NR == FNR { is_present[$0] = 1; next }
        !($0 in is_present) { sub(/^[^\/]*\//, ""); sub(/\047? -> .*/, ""); print }' - digests
    awk -F '\t' -v sealed="$seal_length" 'NR > sealed && NF && $2 !~ /^(ran|undone|reverted|redone|told)$/ { print "log"; exit }' log
}
