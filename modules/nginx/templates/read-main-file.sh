# shellcheck shell=sh disable=SC2154
# Prints the servers and limits that end if suil replaces the file `main`. `kept` has the words of the new file and the names and
# ports of the sites, and `includes` the patterns of the files that it reads.
read -r first 2>/dev/null <"$main" && [ "$first" != '# Written by suil.' ] || exit 0
awk '{
    sub(/#.*/, "")
    gsub(/[;{}]/, " & ")
    gsub(/["\047]/, "")
    for (at = 1; at <= NF; at++) {
        if ($at ~ /^[;{}]$/) { directive = ""; depth += ($at == "{") - ($at == "}") }
        else if (directive == "") {
            directive = $at
            if ($at ~ /^(stream|mail)$/) print FNR, "block", $at
            if (depth == 1 && $at ~ /^(deny|auth_basic|auth_request)$/) print FNR, "limit", $at
        }
        else if (directive ~ /^(include|server_name)$/) print FNR, directive, $at
        else if (directive == "listen") { print FNR, "port", $at; directive = "options" }
    }
}' "$main" | while read -r line directive word; do
    if [ "$directive" != include ]; then
        case " $kept " in *" $word "* | *" ${word##*:} "*) ;; *) echo "$main:$line: the $directive $word would end" ;; esac
        continue
    fi
    case $word in /*) ;; *) word=${main%/*}/$word ;; esac
    for file in $word; do
        grep -qsE '^[^#]*(listen|server_name)[[:blank:]]' "$file" || continue
        for other in $includes; do [ "$other" != "$file" ] || continue 2; done
        echo "$main:$line: nginx would no longer read $file"
    done
done
