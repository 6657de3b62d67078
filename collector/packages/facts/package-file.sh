# shellcheck shell=sh disable=SC2154
# The facts of package files and alternatives.

# facts_package_file ID PATH: the name and the version in a .deb or .rpm file.
facts_package_file() {
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_file=$2
        shift 2
        if [ ! -f "$facts_file" ]; then
            fact "$facts_id" state=missing
            continue
        fi
        # shellcheck disable=SC2016 # dpkg-deb replaces them
        case $facts_file in
            *.deb) facts_line=$(dpkg-deb -W --showformat='${Package} ${Version}' "$facts_file" 2>&1) ;;
            *) facts_line=$(rpm -qp --nosignature --qf '%{NAME} %|EPOCH?{%{EPOCH}:}|%{VERSION}-%{RELEASE}' "$facts_file" 2>&1) ;;
        esac || {
            fact_unknown "$facts_id" "$facts_line"
            continue
        }
        fact "$facts_id" state=file "name=${facts_line%% *}" "version=${facts_line#* }"
    done
}

# facts_alternative ID NAME PATH: the program that runs under the common name NAME, and whether PATH is registered for it.
facts_alternative() {
    while [ $# -ge 3 ]; do
        if ! need update-alternatives; then
            fact_unknown "$1" 'needs update-alternatives'
            shift 3
            continue
        fi
        read_alternative "$2" "$3"
        fact "$1" "path=$(readlink "/etc/alternatives/$2" 2>/dev/null)" "known=$alternative_known" \
            "priority=$alternative_priority" "link=$alternative_link"
        shift 3
    done
}

# read_alternative NAME PATH: sets alternative_known, alternative_priority and alternative_link; empty if the tool does not
# print them.
read_alternative() {
    alternative_text=$fact_newline$(update-alternatives --display "$1" 2>/dev/null) || :
    alternative_known=no alternative_priority='' alternative_link=''
    case $alternative_text in *"$2 - priority "*)
        alternative_known=yes alternative_priority=${alternative_text#*"$fact_newline$2 - priority "}
        alternative_priority=${alternative_priority%%[!0-9-]*}
        ;;
    esac
    case $alternative_text in *"  link $1 is "*)
        alternative_link=${alternative_text#*"  link $1 is "}
        alternative_link=${alternative_link%%"$fact_newline"*}
        ;;
    esac
}
