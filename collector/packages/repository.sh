# shellcheck shell=sh disable=SC2154
# (common/base.sh sets the shared variables.)
# Downloads the lists of a repository.

# repository_keep FILE…: the journal restores these files if the operation fails before repository_done. So a repository without package
# lists does not exist, and the next run tries again.
repository_keep() {
    keep_for_undo "$@"
}

repository_done() {
    journal_release
}

# repository_lists TOOL FILE NAME: downloads the package lists of one repository.
repository_lists() {
    case $1 in
        apt)
            # suil waits here, so that its messages are shown at once.
            lock_wait 'apt lists' /var/lib/apt/lists/lock
            # An entry that contradicts one in another file stops apt as a whole.
            repository_said=$(apt-get --print-uris update 2>&1 >/dev/null) && repository_said=$(apt_lists "$2" 2>&1)
            ;;
        dnf)
            dnf_wait
            repository_said=$("$(dnf_tool)" -q -y makecache "--disablerepo=*" "--enablerepo=$3" 2>&1)
            ;;
        *) repository_said=$("${1}_lists" "$2" "$3" 2>&1) ;;
    esac || fail "the lists of repository $3 cannot be fetched:$lib_newline$repository_said"
}
