# shellcheck shell=sh
# Says so if systemd knows a daemon of cron, and none runs and starts at boot.
[ -d /run/systemd/system ] || exit 0
systemctl show -p Id -p LoadState -p ActiveState -p UnitFileState cron.service crond.service cronie.service cron.target | awk -v RS= '
    /LoadState=not-found/ { next }
    /ActiveState=active/ && !/UnitFileState=(disabled|masked|enabled-runtime)/ { is_on = 1 }
    match($0, /Id=[^\n]*/) { fault = "`" substr($0, RSTART + 3, RLENGTH - 3) "` " (/ActiveState=active/ ? "does not start at boot" : "does not run") }
    END { if (fault != "" && !is_on) print fault }'
