# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets the shared variables.)
# The facts of packages under apk (Alpine).

facts_package_apk() {
    facts_db=/lib/apk/db/installed
    [ -e "$facts_db" ] || facts_db=/usr/lib/apk/db/installed
    # `f:` names what is broken, such as `s` after a script of the package has failed.
    # Each line begins with a requested name that the package has or provides.
    if ! facts_lines=$(NAMES=$facts_names awk -v OFS="$facts_tab" '
        function end_package(    at, words, is_printed) {
            for (at = name == "" ? 0 : split(name " " provides, words, " "); at > 0; at--) {
                sub(/=.*/, "", words[at])
                if (words[at] in is_requested && !is_printed[words[at]]++) print words[at], name, version, arch broken
            }
            name = ""
        }
        BEGIN { for (at = split(ENVIRON["NAMES"], names, " "); at > 0; at--) is_requested[names[at]] = 1 }
        /^P:/ { name = substr($0, 3); provides = broken = "" }
        /^V:/ { version = substr($0, 3) }
        /^A:/ { arch = substr($0, 3) }
        /^p:/ { provides = substr($0, 3) }
        /^f:/ { broken = OFS "broken" }
        /^$/ { end_package() }
        END { end_package() }' "$facts_db" 2>&1); then
        facts_none "$facts_lines" 1 "$@"
        return
    fi
    facts_table=package_$1
    index_add_lines "$facts_table" "$facts_tab" "$facts_lines"
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found='' facts_by=''
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        index_find "$facts_table" "$facts_name"
        for facts_line in $index_lines; do
            [ "${facts_line%%"$facts_tab"*}" = "$facts_name" ] || continue
            facts_line=${facts_line#*"$facts_tab"}
            case $facts_line in
                "$facts_name$facts_tab"*) facts_found="$facts_found$facts_line$facts_newline" ;;
                *) facts_by="$facts_by${facts_line%%"$facts_tab"*} " ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        fact "$facts_id" tool=apk "lines=$facts_found" "provided_by=$facts_by"
    done
}
