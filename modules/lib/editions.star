# A check that keeps the resources in `blocks` from changing. It only warns if the edition does not enforce `rule`.
def check_rule(rule, name, read, blocks, warning, help):
    if edition_rule(rule).is_enforced:
        return in_force(name, read = read, blocks = blocks, help = help)
    help += ". With `edition: %d`, suil refuses to change the node" % edition_rule(rule).since
    return in_force(name, read = read, warning = warning, help = help)

# Workspaces may have copies of older stock modules that load this name.
def stop_in_edition_2(name, read, blocks, warning, help):
    return check_rule("HiddenSite", name, read, blocks, warning, help)
