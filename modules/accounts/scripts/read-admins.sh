# shellcheck shell=sh disable=SC2154
# Prints the `users` whom sudo lets become root. Each word has a name, a colon, and the groups that the data gives to
# that user.
[ "$(id -u)" = 0 ] && command -v sudo >/dev/null || exit 0
set --
for file in /etc/sudoers /etc/sudoers.d/*; do
    case ${file##*/} in *.* | *~) ;; *) [ ! -f "$file" ] || set -- "$@" "$file" ;; esac
done

# Each call of sudo looks up the name of the node. If no name server answers, it would wait, and learn nothing.
timeout 2 getent ahosts "$(uname -n)" >/dev/null 2>&1 || [ $? != 124 ] || export RES_OPTIONS=attempts:0

may_become_root() {
    # Most users have no rule at all, and one call shows that.
    rules=$(sudo -n -l -U "$1" 2>/dev/null) || :
    case $rules in "User $1 is not allowed to run sudo"*) return 1 ;; esac

    sudo -n -l -U "$1" /bin/sh >/dev/null 2>&1 || sudo -n -l -U "$1" /usr/bin/env >/dev/null 2>&1 || return 1

    # openSUSE allows everything to all users who know the password of root.
    printf '%s\n' "$rules" | awk '
        /(^|[ ,])(target|root)pw/ { needs_root_password = 1 }
        /!(target|root)pw|NOPASSWD: ALL/ { is_exempt = 1 }
        END { exit needs_root_password && !is_exempt }'
}

for word in $users; do
    user=${word%%:*}
    may_become_root "$user" || continue

    # sudo does not say where a rule is written.
    awk -v user="$user" -v meant=",${word#*:}," -v own=" $(id -Gn "$user") " '
        function report(reason) {
            is_explained = 1
            print "`" user "` has full sudo rights" reason
        }
        { sub(/[ \t]#.*/, "") }
        /^[ \t]*(#|Defaults)/ { next }
        {
            for (at = split($0, words, /[ \t,=]+/); at > 0; at--)
                if (words[at] ~ /^%/ && index(meant, "," substr(words[at], 2) ",")) is_explained = 1
        }
        !/=[ \t]*(\([ \t]*(ALL|root)[^)]*\))?([^()]*,)?[ \t]*([A-Z_]+:[ \t]*)*ALL[ \t]*(,|$)/ { next }
        {
            place = ", granted in " FILENAME ":" FNR
            for (at = split($1, names, ","); at > 0; at--) {
                group = names[at] ~ /^%/ ? substr(names[at], 2) : ""
                if (names[at] == user) report(place)
                else if (group != "" && index(own, " " group " ") && !index(meant, "," group ","))
                    report(" as a member of " group place)
            }
        }
        END { if (!is_explained) report(", as `sudo -l -U " user "` shows") }' "$@" /dev/null
done
