# shellcheck shell=sh disable=SC2154
# Prints the file that answers for each name in `values`. Of two sites with one name, nginx takes the first. On an
# address that a site names in `listen`, it knows no site that only names the port.
has_other_sites || { printf '%s\n' "$values" && exit; }

# The values of `suil.address` and `suil.address6`. If the module read them, no two nodes could share its resources.
addresses=$({
    ip -o route get 8.8.8.8 || :
    ip -o route get 2404:6800:400a:800::1012 || :
    ip -o addr show up scope global || :
} 2>/dev/null | awk '
    $3 !~ /^inet6?$/ || $1 !~ /:$/ {
        for (at = 1; at < NF; at++) route[$1 ~ /:/ ? "inet6" : "inet", $at] = $(at + 1)
        next
    }
    / (temporary|deprecated|dadfailed) / { next }
    {
        sub(/\/.*/, "", $4)
        link = route[$3, "dev"] != "" ? route[$3, "dev"] : route["inet", "dev"]
        rank = $4 == route[$3, "src"] ? 3 : $2 == link ? 2 : 1
        if (rank > best[$3]) { best[$3] = rank; main[$3] = $4 }
    }
    END { print main["inet"], main["inet6"] }')

{ list_sites; printf '%s\n' . "$values"; } | awk -F '\t' -v OFS='\t' -v main=" $addresses " '
    $0 == "." { is_asked = 1; next }
    !is_asked {
        gsub(/[][]/, "", $3)
        if (!(($1, $2, $3) in first)) first[$1, $2, $3] = $5
        else if (first[$1, $2, $3] != $5) winner[$1, $5] = first[$1, $2, $3]
        listens[$5, $3, $2] = 1
        if ($3 ~ /^(\*|127\..*|::1|localhost)$/) next
        has_address[$5] = 1
        fixed[++count] = $0
        next
    }
    # A site of the data that names an address itself is not meant for the main one.
    {
        for (at = 1; at <= count; at++) {
            split(fixed[at], site, "\t")
            if (!(($2, "*", site[2]) in listens) || ($2, site[3], site[2]) in listens) continue
            if (site[1] != $1 && (!index(main, " " site[3] " ") || $2 in has_address)) continue
            print $1, site[5], "`listen " site[8] "` in that file"
            next
        }
        print $1, ($1, $2) in winner ? winner[$1, $2] : $2, "the same name in that file"
    }'
