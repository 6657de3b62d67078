# The folders of an application, and who else may read them.

load("@stock//lib/lists.star", "distinct")
load("release.star", "is_built")

def is_private(item):
    return "all" not in (item.readers or [])

# The folders that may contain secrets. Without secrets or a deploy key, other users may want to run the code.
def list_private_folders(item):
    has_secret_code = item.key or item.secrets and is_built(item)
    return (["/opt/" + item.name] if has_secret_code else []) + ["/var/lib/" + item.name]

# Debian always has the web server's account. Elsewhere, only the module `nginx` says that there will be one.
def list_readers(config, item):
    family, nginx = config.suil.family, module_config("nginx")
    servers = ["www-data"] if family == "debian" else []
    if nginx != None and nginx.get("user"):
        servers.append(nginx["user"].split()[0])
    elif nginx != None and family != "debian":
        servers.append("http" if family == "arch" else "nginx")
    return distinct(servers + (item.readers or []))

# `data` are the folders that a build needs.
def make_folders(config, item):
    code_path, data_path, owner = "/opt/" + item.name, "/var/lib/" + item.name, item.user or item.name
    private_paths = list_private_folders(item) if is_private(item) else []
    open_mode = "0755" if item.readers != None else None
    choose_mode = lambda path: "0750" if path in private_paths else open_mode

    code = directory(code_path, mode = choose_mode(code_path))
    needs_data = private_paths or is_built(item)
    data = [directory(data_path, owner = owner, mode = choose_mode(data_path))] if needs_data else []
    data += [directory(path, owner = owner) for path in list_shared_folders(item)]

    grants = [grant_access(config, item, path) for path in private_paths]
    check = check_access(config, item, [code] + data)
    return struct(resources = [code, data, grants, check], data = data)

# If the folder has another owner or group, systemd corrects that at the next start, and drops the readers' rights.
# Only the node knows the user's group.
def give_data_folder(item):
    if not is_private(item) and not is_built(item):
        return None

    path, owner = "/var/lib/" + item.name, item.user or item.name
    values = {"name": item.name, "owner": owner, "note": "/opt/%s/.owner-before-%s" % (item.name, owner)}
    return command(
        "give %s to %s" % (path, owner),
        run = script("give-data-folder.sh", **values),
        unless = '[ "$(stat -Lc %%u:%%g %s)" = "$(id -u %s):$(id -g %s)" ]' % (path, owner, owner),
        undo = script("return-data-folder.sh", **values),
    )

# Each comes after its parents.
def list_shared_folders(item):
    parts = [path.split("/") for path in item.shared]
    paths = ["/".join(names[:count + 1]) for names in parts for count in range(len(names))]
    return ["/var/lib/%s/%s" % (item.name, path) for path in distinct(paths)]

def grant_access(config, item, path):
    owner = item.user or item.name
    users = [name for name in list_readers(config, item) if name != owner]
    users += [owner] if path.startswith("/opt/") else []

    server = ["package nginx"] if module_config("nginx") != None and config.suil.family != "debian" else []
    return [acl(path, user = name, rights = "rx", needs = server) for name in users]

# Closing the folders of an existing application must not cut off a program that uses them.
def check_access(config, item, folders):
    if item.readers != None:
        return None

    allowed = ["root", item.user or item.name] + list_readers(config, item)
    return in_force(
        "readers of " + item.name,
        read = script("read-other-readers.sh", folders = list_private_folders(item), allowed = allowed),
        blocks = folders,
        help = "suil would close these folders to other users: list those that need them in `readers`, " +
               "or set `readers: [all]`",
    )
