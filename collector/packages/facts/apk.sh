# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets the shared variables.)
# The facts of packages under apk (Alpine).

facts_package_apk() {
    facts_db=/lib/apk/db/installed
    [ -e "$facts_db" ] || facts_db=/usr/lib/apk/db/installed
    # `f:` names what is broken, such as `s` after a script of the package has failed.
    if ! facts_lines=$(awk -v OFS="$facts_tab" '
        /^P:/ { name = substr($0, 3); provides = broken = "" }
        /^V:/ { version = substr($0, 3) }
        /^A:/ { arch = substr($0, 3) }
        /^p:/ { provides = substr($0, 3) }
        /^f:/ { broken = OFS "broken" }
        /^$/ { if (name != "") print name, version, arch broken, " " provides " "; name = "" }
        END { if (name != "") print name, version, arch broken, " " provides " " }' "$facts_db" 2>&1); then
        facts_none "$facts_lines" 1 "$@"
        return
    fi
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found='' facts_by=''
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        for facts_line in $facts_lines; do
            case $facts_line in
                "$facts_name$facts_tab"*) facts_found="$facts_found${facts_line%"$facts_tab"*}$facts_newline" ;;
                *" $facts_name "* | *" $facts_name="*) facts_by="$facts_by${facts_line%%"$facts_tab"*} " ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        fact "$facts_id" tool=apk "lines=$facts_found" "provided_by=$facts_by"
    done
}
