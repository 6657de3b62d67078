# shellcheck shell=sh disable=SC2154
# (common/base.sh sets uid, home and own_uid.)
# Commands that run as another user.

# run_as USER TEXT: runs TEXT with sh as USER, whose login shell may be nologin. TEXT goes through a pipe, since all users
# can read the arguments of processes. Status 126: it was not run.
run_as() {
    uid=''
    home_of "$1" && run_status=0 || run_status=$?
    if [ -z "$uid" ]; then
        if [ "$run_status" = 2 ]; then
            printf 'the user %s does not exist on this node\n' "$1" >&2
        else
            printf 'the account database gave no answer about %s\n' "$1" >&2
        fi
        return 126
    fi
    own_ids
    run_user=$1
    # login.defs may set another PATH.
    run_text="PATH='$PATH'
$2"
    # shellcheck disable=SC2016 # for the other shell
    run_reader='run_text=$(cat) || exit 126; exec </dev/null; eval "unset run_text; $run_text"'
    if [ "$uid" = "$own_uid" ]; then
        set -- /bin/sh -c "$run_reader"
    elif [ "$own_uid" != 0 ]; then
        printf 'only root can run a command as %s, and suil works as %s here\n' "$1" "$(id -un)" >&2
        return 126
    elif need runuser; then
        set -- runuser -u "$1" -- /bin/sh -c "$run_reader"
    else
        set -- su -s /bin/sh -c "$run_reader" "$1"
    fi
    printf '%s\n' "$run_text" | HOME=${home:-/} USER=$run_user LOGNAME=$run_user "$@"
}
