# shellcheck shell=sh disable=SC2154
# Prints each of `names` that FPM does not load. `program` is slow, so it is asked only if the symlink of Debian is
# missing.
for name in $names; do
    # The package for a database has two modules, and an application may use either.
    case $name in
        mysql) modules='mysqli pdo_mysql' ;;
        pgsql) modules='pgsql pdo_pgsql' ;;
        sqlite3) modules='sqlite3 pdo_sqlite' ;;
        *) modules=$name ;;
    esac
    for module in $modules; do
        set -- "$folder/fpm/conf.d/"*"-$module.ini"
        if [ -e "$1" ] || [ ! -e "$folder/mods-available/$module.ini" ]; then continue; fi
        "$program" -m 2>/dev/null | grep -qiw -- "$module" ||
            printf '%s\n' "FPM does not load \`$name\`: \`$module\` has no file in $folder/fpm/conf.d"
    done
done
