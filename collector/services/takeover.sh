# shellcheck shell=sh disable=SC2154
# Finds out what a plan would change in a service that suil does not manage yet. The session sets suil_folder.

# list_handmade_files PATH…: prints each file that neither suil nor a package has written as it is now.
list_handmade_files() {
    for handmade_path; do
        if [ ! -f "$handmade_path" ] || [ ! -s "$handmade_path" ] || head -n 2 -- "$handmade_path" | grep -q 'Written by suil'; then continue; fi
        is_packaged_file "$handmade_path" || is_packaged_file "$(readlink -f -- "$handmade_path")" || printf '%s\n' "$handmade_path"
    done
}

# is_own_service UNIT all|given PATH…: true if suil has installed the service, and these files are unedited. With `all`, so must be the
# rest of its configuration.
is_own_service() {
    own_packages=$(installation_list_siblings "$1") || return 1
    own_scope=$2
    shift 2
    [ -z "$(list_handmade_files "$@")" ] || return 1
    [ "$own_scope" = all ] || return 0

    # An upgrade may have replaced a file.
    installation_list_changes "$own_packages" | while IFS= read -r own_path; do
        [ -f "$own_path" ] && is_packaged_file "$own_path" || exit 1
    done
}

# is_packaged_file PATH
is_packaged_file() {
    if installation_has_content "$1"; then
        return 0
    elif need dpkg-query; then
        packaged_sum=$(md5sum <"$1")
        packaged_sum=${packaged_sum%% *}
        # shellcheck disable=SC2016 # dpkg-query replaces it
        dpkg-query -W -f '${Conffiles}\n' | grep -qF " $1 $packaged_sum" ||
            grep -qsxF -e "$packaged_sum  $1" -e "$packaged_sum  ${1#/}" /var/lib/ucf/hashfile /var/lib/dpkg/info/*.md5sums
    elif need rpm; then
        packaged_sum=$(sha256sum <"$1")
        rpm -qf --qf '[%{FILEDIGESTS} %{FILENAMES}\n]' -- "$1" 2>/dev/null | grep -qxF "${packaged_sum%% *} $1"
    elif need apk; then
        apk info -qW "$1" >/dev/null 2>&1 && ! apk audit "${1%/*}" 2>/dev/null | grep -qxF "U ${1#/}"
    elif need pacman; then
        packaged_name=$(pacman -Qqo "$1" 2>/dev/null) && ! pacman -Qkk "$packaged_name" 2>&1 | grep -F "$1 (" | grep -q checksum
    else
        return 1
    fi
}

# run_isolated SANDBOX SCRIPT: runs the script with the text of sandbox.sh. It may ask running programs only if it has no answer without
# them. The script goes through a pipe, since all users can read the arguments of processes.
run_isolated() {
    for isolated_reach in files programs; do
        isolated_output=$(
            printf '{\n%s\n} </dev/null\n' "$2" |
                timeout -s KILL 50 unshare -m -p -i -u --kill-child sh -c "$1" sandbox "$suil_folder" "$isolated_reach" 8<&- 9<&-
        ) && isolated_status=0 || isolated_status=$?

        case $isolated_status:$isolated_output in 0:isolated*[![:space:]]* | 137:* | ?: | ???:) break ;; esac
    done

    printf '%s\n' "$isolated_output"
    return "$isolated_status"
}
