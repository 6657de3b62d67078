# shellcheck shell=sh disable=SC2034,SC2154
# (common/base.sh sets lib_newline.)
# Finds lines by a key, in a time that does not grow with their number. A search in one long text would be repeated for each resource,
# and in dash, a single `${text#*WORD}` already takes the square of the text's length.
#
# Each key has a variable of its own, so TABLE may only have letters, digits and `_`. Keys that differ only in other characters share
# a variable, so the caller still checks the lines that it gets.

# index_add TABLE KEY LINE
index_add() {
    index_find "$1" "$2"
    eval "index_of_$1_$index_key=\$index_lines\$3\$lib_newline"
}

# index_add_lines TABLE END LINES: the key of each line ends before the first match of the pattern END.
index_add_lines() {
    index_ifs=$IFS
    IFS=$lib_newline
    set -f
    # shellcheck disable=SC2295 # a pattern
    for index_line in $3; do index_add "$1" "${index_line%%$2*}" "$index_line"; done
    set +f
    IFS=$index_ifs
}

# index_find TABLE KEY: sets index_lines to the lines of KEY, in their order, and each with a line end.
index_find() {
    index_key=$2
    while :; do
        case $index_key in
        *[!a-zA-Z0-9_]*) index_key=${index_key%%[!a-zA-Z0-9_]*}_${index_key#*[!a-zA-Z0-9_]} ;;
        *) break ;;
        esac
    done
    eval "index_lines=\${index_of_$1_$index_key-}"
}

# index_get TABLE KEY: for tables whose lines begin with `KEY:`. Sets index_value to the rest of the first one, or fails.
index_get() {
    index_find "$1" "$2"
    while [ -n "$index_lines" ]; do
        index_value=${index_lines%%"$lib_newline"*}
        case $index_value in "$2":*) index_value=${index_value#"$2":} && return 0 ;; esac
        index_lines=${index_lines#*"$lib_newline"}
    done
    index_value=''
    return 1
}

# index_add_new TABLE KEY: adds a key that has no line end. Fails if the table has it already.
index_add_new() {
    index_find "$1" "$2"
    case $lib_newline$index_lines in *"$lib_newline$2:$lib_newline"*) return 1 ;; esac
    index_add "$1" "$2" "$2:"
}
