# shellcheck shell=sh disable=SC2154
# (user_set sets the variables.)
# The limits of an account and its own SSH key, for user_set. Needs common/other-user.sh.

# user_set_limits: sets the last day of the account and the age of its password, as numbers of days. -1: no limit.
user_set_limits() {
    if need chage; then
        [ -z "$user_expires" ] || chage -E "$user_expires" -- "$user_name"
        [ -z "$user_days" ] || chage -M "$user_days" -- "$user_name"
        return
    fi
    [ -z "$user_expires" ] || colon_set /etc/shadow "$user_name" 8 "${user_expires#-1}"
    [ -z "$user_days" ] || colon_set /etc/shadow "$user_name" 5 "$user_days"
}

# user_make_key: makes an SSH key without a passphrase as the user, and prints the public key. The private key never
# leaves the node.
user_make_key() {
    need ssh-keygen || fail "an SSH key for $user_name needs ssh-keygen: install openssh-client (Debian), openssh (RHEL) or openssh-keygen (Alpine)"
    user_label=$user_name@$(cat /proc/sys/kernel/hostname)
    run_as "$user_name" "umask 077; cd / && mkdir -p \"\$HOME/.ssh\" && ssh-keygen -q -t ed25519 -N '' -C '$user_label' -f \"\$HOME/.ssh/id_ed25519\"" ||
        fail "no SSH key could be made for $user_name"
    # shellcheck disable=SC2016 # for the other shell
    user_public=$(run_as "$user_name" 'cat "$HOME/.ssh/id_ed25519.pub"')
    printf 'the public key of %s: %s\n' "$user_name" "$user_public"
}

# protect_login_shell TOOL VERB ALLOW SPEC… [-- VERB ALLOW SPEC…]…: fails if that would remove the package of the shell
# with which suil logs in. The access guard cannot bring a package back.
protect_login_shell() {
    case " $* " in *' remove '* | *' purge '*) ;; *) return 0 ;; esac
    [ -n "${suil_login:-}" ] && shell_path=$(passwd_of "$suil_login") && shell_path=$(readlink -f -- "${shell_path##*:}") || return 0
    case $1 in
        apt) shell_package=$(dpkg-query -S -- "$shell_path" "${shell_path#/usr}" | sed -n 's/^\([^ :]*\):.*/\1/p' | head -n 1) ;;
        dnf | zypper) shell_package=$(rpm -qf --qf '%{NAME}' -- "$shell_path") ;;
        pacman) shell_package=$(pacman -Qqo -- "$shell_path") ;;
        apk) shell_package=$(apk info -qW -- "$shell_path") ;;
    esac 2>/dev/null || return 0
    shell_verb=--
    shift
    for shell_word; do
        case $shell_verb:$shell_word in
            --:* | *:--) shell_verb=$shell_word ;;
            remove:"$shell_package" | purge:"$shell_package")
                fail "$shell_package is not removed: suil logs in as $suil_login, whose shell is $shell_path. Change the shell first"
                ;;
        esac
    done
}
