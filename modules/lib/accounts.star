# The account of a service. An account that exists, or that the module `accounts` has, keeps its shell and its home.
def service_account(name):
    accounts = module_config("accounts") or {}
    if [other for other in accounts.get("users", []) if other["name"] == name]:
        return user(name)
    return user(name, system = True, initial_shell = "/usr/sbin/nologin", create_home = False)

# A script for `in_force` that prints the paths that exist and that `user` may not use. Each has a flag of `test`.
def list_closed_paths(user, paths, message):
    text, account = "tests=\n", quote.shell(user)
    for flag, path in paths:
        test = "[ %s %s ] || printf '%%s\\n' %s\n" % (flag, quote.shell(path), quote.shell(message % path))
        text += "[ ! -e %s ] || tests=$tests%s\n" % (quote.shell(path), quote.shell(test))
    return text + '[ -z "$tests" ] || ! id %s >/dev/null 2>&1 || run_as %s "$tests"' % (account, account)

# A script that prints the paths that `user` can neither write to nor create. `FOLDER/.` asks for a folder that exists.
def list_unwritable_paths(user, paths):
    test = quote.shell('[ -w "$0" ] || { [ ! -e "$0" ] && [ -w "${0%/*}/" ]; }')
    message = lambda path: quote.shell("the user %s cannot write to `%s`" % (user, path.removesuffix("/.")))
    start = "runuser -u %s -- sh -c %s" % (quote.shell(user), test)
    return "".join(["%s %s || printf '%%s\\n' %s\n" % (start, quote.shell(path), message(path)) for path in paths])
