# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets the shared variables.)
# The facts of packages in the database of rpm.

facts_package_rpm() {
    # Messages of rpm have no equals sign and tab at the start. Their text depends on the language, so it is ignored.
    facts_format='=\t%{NAME}\t%{EPOCHNUM}\t%{VERSION}\t%{RELEASE}\t%{ARCH}\n'
    # shellcheck disable=SC2086
    facts_lines=$(rpm -q --qf "$facts_format" -- $facts_names 2>&1)
    case "$facts_newline$facts_lines" in
        *"${facts_newline}error: "*)
            facts_none "$facts_lines" 1 "$@"
            return
            ;;
    esac

    # A name may have its architecture after a dot.
    facts_table=package_$1 facts_ifs=$IFS
    IFS=$facts_newline
    set -f
    for facts_line in $facts_lines; do
        facts_word=${facts_line#"=$facts_tab"}
        index_add "$facts_table" "${facts_word%%[."$facts_tab"]*}" "$facts_line"
    done
    set +f
    IFS=$facts_ifs

    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=$2
        shift 2
        facts_found=
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        index_find "$facts_table" "${facts_name%%.*}"
        for facts_line in $index_lines; do
            case $facts_line in
                "=$facts_tab$facts_name$facts_tab"* | "=$facts_tab${facts_name%.*}$facts_tab"*"$facts_tab${facts_name##*.}")
                    facts_found="$facts_found$facts_line$facts_newline"
                    ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        facts_by=
        if [ -z "$facts_found" ]; then
            facts_by=$(rpm -q --whatprovides --qf '%{NAME} ' -- "$facts_name" 2>/dev/null) || facts_by=
        fi
        facts_value=no
        [ -z "$(zypper_locks "$facts_name")" ] || facts_value=yes
        fact "$facts_id" tool=rpm "lines=$facts_found" "provided_by=$facts_by" "held=$facts_value"
    done
}
