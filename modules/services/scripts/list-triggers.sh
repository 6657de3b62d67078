# shellcheck shell=sh disable=SC2154
# Prints the units that start one of `disabled`. A socket or timer in `named` is meant to.
# shellcheck disable=SC2086 # names of units have no blanks
systemctl show -p Id -p TriggeredBy -p WantedBy -p RequiredBy -- $disabled | while IFS='=' read -r key value; do
    case $key in Id) unit=$value && continue ;; *By) ;; *) continue ;; esac
    for other in $value; do
        case "$key: $named " in TriggeredBy:*" $other "*) continue ;; esac
        if systemctl is-active -q -- "$other" || [ "$(systemctl is-enabled -- "$other")" = enabled ]; then
            printf '%s\n' "\`$other\` starts \`$unit\`"
        fi
    done
done
