# shellcheck shell=sh disable=SC2154
# The start of the scripts that look at a server before its first run. They end here if suil has written the file `main`.
read -r first 2>/dev/null <"$main" && [ "$first" != '# Written by suil.' ] || exit 0

# list_directives FILE: prints the line, the depth and the words of each directive.
list_directives() {
    awk '{
        sub(/#.*/, "")
        gsub(/[;{}]/, " & ")
        gsub(/["\047]/, "")
        for (at = 1; at <= NF; at++) {
            if (words == "") line = FNR
            if ($at !~ /^[;{}]$/) { words = words " " $at; continue }
            if (words != "") print line, (depth + 0) words
            words = ""
            depth += ($at == "{") - ($at == "}")
        }
    }' "$1"
}
