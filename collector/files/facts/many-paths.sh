# shellcheck shell=sh disable=SC2154,SC2086,SC2046
# (common/facts.sh sets the shared variables. Lists have one word a line, and are split on purpose.)
# The facts of the paths of a large folder. The shell needs four times as long for a path as stat and sha256sum do, so awk
# gives the two usual answers: a regular file with the wanted digest, and a path in a missing folder.

# facts_many_paths ID PATH WANT…: as facts_each_path, which gets all other requests.
facts_many_paths() (
    IFS=,
    case "$*" in *"$fact_newline"*)
        facts_each_path "$@"
        exit
        ;;
    esac
    own_ids
    IFS=$fact_newline
    set -f
    fact_folders=$(fact_sort_folders $(printf '%s\n' "$@" | awk 'NR % 3 == 2 && sub(/\/[^\/]*$/, "") && !seen[$0]++'))
    fact_lines=$(printf '%s\n' "$fact_folders" . "$@" | awk "$fact_read_requests"'
        part == 1 && folders[folder] == "present" && length(want) >= 64 { print path }')
    [ -z "$fact_lines" ] || fact_lines=$(stat -c "$fact_stat:%n" -- $fact_lines 2>/dev/null)
    fact_sums=$(printf '%s\n' "$fact_lines" | awk '/^8...:/ { print substr($0, index($0, ":/") + 1) }')
    [ -z "$fact_sums" ] || fact_sums=$(sha256sum -- $fact_sums 2>/dev/null)
    # The answers go to stdout, and the other requests through stderr to the variable.
    {
        fact_rest=$({ printf '%s\n' "$fact_folders" "$fact_lines" "$fact_sums" . "$@" |
            awk -v ids="uid=$own_uid\ngid=$own_gid" "$fact_read_requests"'
                part == 0 && /^8...:/ { at = index($0, ":/"); stats[substr($0, at + 1)] = substr($0, 1, at - 1) }
                part == 0 && substr($0, 65, 3) == "  /" { sums[substr($0, 67)] = substr($0, 1, 64) }
                part == 0 { next }
                folders[folder] == "missing" { print ">" id "\ntype=missing\n" ids "\n."; next }
                (path in stats) && (path in sums) && (want == "" sums[path] || want == "=" sums[path]) {
                    print ">" id "\ntype=file\nstat=" stats[path] "\n" ids "\nsha256=" sums[path] "\n."
                    next
                }
                { print id "\n" path "\n" want >"/dev/stderr" }' | tr '\n' '\000' >&3; } 2>&1)
    } 3>&1
    [ -z "$fact_rest" ] || facts_each_path $fact_rest
)

# The beginning of a program of awk. After a line with a dot, `part` is 1, and the rest of the program sees each request once.
# shellcheck disable=SC2016
fact_read_requests='
    part == 0 && $0 == "." { part = 1; next }
    part == 0 && /^(present|missing) / { folders[substr($0, 9)] = $1 }
    part == 1 && ++line % 3 == 1 { id = $0; next }
    part == 1 && line % 3 == 2 { path = folder = $0; sub(/\/[^\/]*$/, "", folder); next }
    part == 1 { want = "" $0 }'

# fact_sort_folders FOLDER…: prints `present FOLDER` for each that contains no symlink, and `missing FOLDER`.
fact_sort_folders() {
    for fact_path; do
        if CDPATH='' cd -P -- "$fact_path/" 2>/dev/null; then
            [ "$PWD" != "$fact_path" ] || printf 'present %s\n' "$fact_path"
        elif [ ! -e "$fact_path" ] && [ ! -L "$fact_path" ] && fact_can_search "$fact_path"; then
            printf 'missing %s\n' "$fact_path"
        fi
    done
}
