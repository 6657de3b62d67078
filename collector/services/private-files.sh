# shellcheck shell=sh
# Finds the private files that services read, so that suil can keep their values out of the log lines that it shows.

# print_private_settings BYTES UNIT…: prints the environment files of the units, and then the files on their command lines, each group with
# a NUL after it. It leaves out programs, larger files, and the files that all users can read.
print_private_settings() (
    set -f
    private_bytes=$1 private_environments='' private_arguments=''
    shift

    for private_word in $(systemctl show -p EnvironmentFiles -p ExecStart -- "$@" 2>/dev/null); do
        private_path=${private_word##*=}
        if [ "${private_path#/}" = "$private_path" ] || [ ! -f "$private_path" ] || [ -x "$private_path" ]; then continue; fi
        case $private_word in
        EnvironmentFile*) private_environments="$private_environments $private_path" ;;
        *) private_arguments="$private_arguments $private_path" ;;
        esac
    done

    for private_paths in "$private_environments" "$private_arguments"; do
        for private_path in $private_paths; do
            [ -z "$(find -L "$private_path" "${private_path%/*}/" -maxdepth 0 ! -perm -004)" ] ||
                find -L "$private_path" -size "-${private_bytes}c" -exec awk '!/^[ \t]*#/' '{}' + 2>/dev/null | tr -d '\000'
        done
        printf '\0'
    done
)
