load("@stock//lib/lists.star", "distinct")

# The sizes of the shared memory, and the code that is loaded into it, before FPM starts any pool.
OF_THE_MASTER = """apc.shm_size opcache.interned_strings_buffer opcache.jit_buffer_size opcache.max_accelerated_files
    opcache.memory_consumption opcache.preload""".split()

def check_data(config):
    seen = {}
    for pool in config.pools:
        if pool.name in config.absent_pools:
            fail("php: `%s` is in `pools` and in `absent_pools`, expected one of the two" % pool.name)
        if pool.name == "global":
            fail("php: FPM reserves the name `global`, expected another name")
        if pool.name in seen:
            fail("php: two pools have the name `%s`, expected another name" % pool.name)
        seen[pool.name] = True

        for name in [name for name in pool.settings if name in OF_THE_MASTER]:
            fail("php: pool `%s` sets `%s`, which PHP reads once for all pools, " % (pool.name, name) +
                 "expected it in `php.settings`")

        # A larger upload would arrive as an empty request.
        upload = pool.settings.get("upload_max_filesize")
        post = pool.settings.get("post_max_size") or config.settings.get("post_max_size") or "8M"
        if upload and to_bytes(post) and to_bytes(upload) > to_bytes(post):
            sizes = "an `upload_max_filesize` of %s and a `post_max_size` of %s" % (upload, post)
            fail("php: pool `%s` has %s, expected a larger `post_max_size`" % (pool.name, sizes))

# Bytes of a value such as `32M`; 0: no limit, or not a size.
def to_bytes(text):
    unit = {"K": 1024, "M": 1024 * 1024, "G": 1024 * 1024 * 1024}.get(text[-1:].upper())
    digits = text[:-1] if unit else text
    return int(digits) * (unit or 1) if digits.isdigit() else 0

# With mod_php, Apache runs PHP itself. If nothing uses FPM, the settings would have no effect at all.
def check_apache(config, settings):
    is_used = "true" if config.pools else "grep -Rqs '^[^#]*fastcgi_pass' /etc/nginx/conf.d /etc/nginx/sites-enabled"
    help = "this module configures FPM. Make Apache pass PHP requests to FPM, or add a file to mod_php's `conf.d`"
    read = "%s || exit 0\n%s" % (is_used, script("read-apache.sh"))
    warning = "`php.settings` do not apply to sites served by Apache"
    return [
        in_force("settings of PHP for Apache", read = "! " + read, blocks = [settings], help = help),
        in_force("sites of Apache", read = read, warning = warning, help = help),
    ] if config.settings else []

def list_checks(config, at, packages, pools, needs):
    values = {"files": "read by FPM"} | {"pool " + pool.name: "as declared" for pool in config.pools}
    in_use = in_force(
        "settings of PHP",
        read = script("read-settings.sh", own = at.settings, pools = at.pools, pid = at.pid),
        values = values | config.settings,
        repair = "%s -t\nsystemctl reload %s\nsleep 1" % (at.program, at.service),
        undo = "true",
        help = "remove the conflicting setting, or change the data",
        needs = needs,
    )
    earlier = [check_other_pools(config, at), check_sockets(config, at, pools), check_users(config, at, pools)]
    return [in_use, earlier, check_extensions(config, at, packages)]

# A pool that is not in the data may have settings of its own.
def check_other_pools(config, at):
    gone = [name + ".conf" for name in list(config.absent_pools) + [pool.name for pool in config.pools]]
    return in_force(
        "settings of other pools of PHP",
        read = script("read-pools.sh", pools = at.pools, gone = gone, names = list(config.settings)),
        warning = "pools that suil does not manage override values in `php.settings`",
        help = "remove these lines, or put the pool into `php.pools`",
    ) if config.settings else None

# A pool of the data replaces a pool of the same name, and has another socket.
def check_sockets(config, at, files):
    nginx = module_config("nginx") or {}
    absent, sites = list(nginx.get("absent_sites", [])), [site["name"] for site in nginx.get("sites", [])]
    replaced = ["/etc/nginx/conf.d/%s.conf" % name for name in absent + sites]
    replaced += ["/etc/nginx/sites-enabled/" + name + ending for name in absent for ending in ["", ".conf"]]
    names = [pool.name for pool in config.pools]
    return in_force(
        "sockets of the pools of PHP",
        read = script("read-sockets.sh", pools = at.pools, sockets = at.sockets, replaced = replaced, names = names),
        blocks = files,
        help = "put that site into `nginx.sites` in the same run, or give the pool another name",
    ) if files else None

# The files of a site belong to the user of its pool.
def check_users(config, at, files):
    names = [pool.name for pool in config.pools if not pool.user]
    return in_force(
        "users of the pools of PHP",
        read = script("read-users.sh", pools = at.pools, names = names),
        blocks = files,
        help = "set the pool's `user`, and the `owner` of its sites in `nginx.sites`",
    ) if names else None

# An administrator may have switched an extension off on purpose, such as a debugger. So suil does not switch it on.
def check_extensions(config, at, needs):
    names, folder = distinct(config.extensions), "/etc/php/%s" % config.version
    return in_force(
        "extensions of PHP",
        read = script("read-extensions.sh", names = names, folder = folder, program = at.program),
        help = "run `phpenmod -s fpm NAME`, or install its package with `packages.install` instead",
        needs = needs,
    ) if names and config.suil.family == "debian" else None
