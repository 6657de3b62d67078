# The account of a service. An account that exists, or that the module `accounts` has, keeps its shell and its home.
def service_account(name):
    accounts = module_config("accounts") or {}
    if [other for other in accounts.get("users", []) if other["name"] == name]:
        return user(name)
    return user(name, system = True, initial_shell = "/usr/sbin/nologin", create_home = False)
