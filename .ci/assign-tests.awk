# Reads a table such as `.ci/parts`, and then one name of a test on each line. Prints the part and the name of each test.
# Fails if a test is in no part, or if a line of the table takes no test.

NR == FNR {
    # The rules for paths come last.
    if (/^\//) is_in_rules = 1
    if (is_in_rules) next

    if (/^[a-z]/) part = $NF
    else if (/^ +[a-z]/) { prefixes[++count] = $1; parts[count] = part; lines[count] = FNR; table = FILENAME }
    next
}

{
    for (row = 1; row <= count; row++) {
        if (index($1 "::", prefixes[row] "::") == 1) {
            is_used[row] = 1
            print parts[row], $1
            next
        }
    }
    report(table ": no part runs the test `" $1 "`")
}

END {
    for (row = 1; row <= count; row++) {
        if (!is_used[row]) report(table ":" lines[row] ": `" prefixes[row] "` takes no test")
    }
    exit has_failed
}

function report(problem) {
    print problem > "/dev/stderr"
    has_failed = 1
}
