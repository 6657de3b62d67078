# shellcheck shell=sh disable=SC2154,SC2034
# Sets `data` to the folder of the data, which may have been moved. The server does not answer if one of its files has an error.
data=$("$programs/postgres" -C data_directory -D "$folder" 2>/dev/null) ||
    data=$(sed -n "s/^ *data_directory[ =]*'\\([^']*\\)'.*/\\1/p" "$folder/postgresql.conf" 2>/dev/null | tail -n 1)
data=${data:-$folder}
