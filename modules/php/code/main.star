load("@stock//accounts/code/service_account.star", "service_account")
load("@stock//packages/code/script.star", "assign")
load("@stock//packages/code/selinux.star", "php_booleans")
load("@stock//packages/code/systems.star", "for_system")

# Extensions whose package has another name on RHEL. `None`: part of another package that is always installed.
REDHAT = {
    "apcu": "pecl-apcu",
    "curl": None,
    "imagick": "pecl-imagick",
    "mysql": "mysqlnd",
    "redis": "pecl-redis",
    "sqlite3": "pdo",
    "xdebug": "pecl-xdebug",
    "zip": "pecl-zip",
}

# Users that web servers bring.
SERVER_USERS = ["apache", "nginx", "www-data"]

# The sizes of the shared memory, and the code that is loaded into it, before FPM starts any pool.
OF_THE_MASTER = ["apc.shm_size"] + ["opcache." + name for name in "interned_strings_buffer jit_buffer_size max_accelerated_files memory_consumption preload".split()]

def resources(config):
    at = layout(config)
    check_pools(config)
    packages = [package(name) for name in at.packages]
    users = distinct([pool.user or pool.name for pool in config.pools])
    accounts = [service_account(name) for name in users if name not in SERVER_USERS]
    settings = all_settings(config, at)
    pools = [conf(pool, config, at) for pool in config.pools]
    folders = [sessions(pool) for pool in config.pools] if config.suil.family == "redhat" else []
    gone = [file("%s/%s.conf" % (at.pools, name), ensure = "absent") for name in distinct(config.absent_pools)]
    changing = [settings] + pools + gone + replace_pools(config, at)
    state = True if pools else None
    server = service(at.service, enabled = state, running = state, reload_on = packages + changing)
    in_use = in_force(
        "settings of PHP",
        read = assign(own = at.settings, pools = at.pools, pid = at.pid) + render("read-settings.sh"),
        values = {"files": "read by FPM"} | {"pool " + pool.name: "that of the data" for pool in config.pools} | config.settings,
        repair = "%s -t\nsystemctl reload %s\nsleep 1" % (at.program, at.service),
        undo = "true",
        help = "remove the other setting, or change the data",
        needs = packages + changing + [server],
    )
    apache = check_apache(config, settings)
    booleans = php_booleans(config.suil.family) if pools else []
    return apache + packages + booleans + composer(config) + accounts + folders + ([] if pools else [stop_without_pools(config, at)]) + changing + [server, socket_owner(config, at), in_use, pools_of_others(config, at), ending_sockets(config, at, pools), extensions_in_force(config, at, packages)]

# An administrator may have switched one off on purpose, such as a debugger. So suil does not switch it on.
def extensions_in_force(config, at, needs):
    names = " ".join(distinct(config.extensions))
    return in_force(
        "extensions of PHP",
        read = assign(names = names, folder = "/etc/php/" + config.version, program = at.program) + render("read-extensions.sh"),
        help = "run `phpenmod -s fpm NAME`, or install its package with `packages.install` instead",
        needs = needs,
    ) if names and config.suil.family == "debian" else None

# With mod_php, Apache runs PHP itself. Without a pool, the settings would then reach no site at all.
# If nothing uses FPM, the settings would have no effect at all.
def check_apache(config, settings):
    is_used = "true" if config.pools else "grep -Rqs '^[^#]*fastcgi_pass' /etc/nginx/conf.d /etc/nginx/sites-enabled"
    help = "this module configures FPM. Pass the requests of Apache to FPM, or write a file in the `conf.d` of mod_php"
    read = render("read-apache.sh")
    return [
        in_force("settings of PHP for Apache", read = "! %s || exit 0\n%s" % (is_used, read), blocks = [settings], help = help),
        in_force("sites of Apache", read = "%s || exit 0\n%s" % (is_used, read), warning = "`php.settings` do not apply to the sites of Apache", help = help),
    ] if config.settings else []

def find_web_user():
    return (module_config("nginx") or {}).get("user")

# At a reload, FPM keeps each socket as it is.
def socket_owner(config, at):
    if not find_web_user() or not config.pools or config.suil.family != "debian":
        return None
    paths = " ".join([quote.shell("%s/%s.sock" % (at.sockets, pool.name)) for pool in config.pools])
    find = "find %s -prune ! -user %s" % (paths, quote.shell(find_web_user()))
    return command(
        "give the sockets of the pools to " + find_web_user(),
        run = "%s -exec chown -h %s {} + 2>/dev/null || :" % (find, quote.shell(find_web_user())),
        only_if = '[ -n "$(%s 2>/dev/null)" ]' % find,
    )

# A pool of the data replaces the one of the same name, and has another socket.
def ending_sockets(config, at, files):
    nginx = module_config("nginx") or {}
    sites = list(nginx.get("absent_sites", [])) + [site["name"] for site in nginx.get("sites", [])]
    replaced = " ".join(["/etc/nginx/conf.d/%s.conf" % name for name in sites])
    return in_force(
        "sockets of the pools of PHP",
        read = assign(pools = at.pools, sockets = at.sockets, replaced = replaced, names = " ".join([pool.name for pool in config.pools])) + render("read-sockets.sh"),
        blocks = files,
        help = "write the new socket there and reload that server after the run, or give the pool another name",
    ) if files else None

# Such a pool is not in the data, and a setting of its own is its right.
def pools_of_others(config, at):
    gone = " ".join([name + ".conf" for name in list(config.absent_pools) + [pool.name for pool in config.pools]])
    return in_force(
        "settings of other pools of PHP",
        read = assign(pools = at.pools, gone = gone, names = " ".join(config.settings.keys())) + render("read-pools.sh"),
        warning = "other pools have values of their own for `php.settings`",
        help = "remove these lines, or put the pool into `php.pools`",
    ) if config.settings else None

# FPM does not start without a pool. Pools that suil did not write keep it running.
def stop_without_pools(config, at):
    gone = " ".join([name + ".conf" for name in config.absent_pools])
    return command(
        "stop %s, which has no pool" % at.service,
        run = "keep_for_undo {0}.service\nsystemctl disable --now {0}".format(at.service),
        undo = "true",
        unless = render("has-pool.sh.j2", folder = at.pools, gone = gone, unit = at.service),
    )

def composer(config):
    if not config.composer:
        return []
    version = config.composer.version
    url = config.composer.url or "https://getcomposer.org/download/%s/composer.phar" % version

    # On Debian, the package of FPM brings the program `php`.
    php = [package("php-cli")] if config.suil.family == "redhat" else []
    return php + [package("curl"), download("/usr/local/bin/composer", url = url, sha256 = config.composer.sha256, mode = "0755")]

# Paths and names on the node.
def layout(config):
    if config.suil.family == "debian":
        if not config.version:
            fail("php: the version of this release is not known, expected `php.version` in the data")
        php = "php" + config.version

        # From 8.5 on, OPcache is a part of PHP, and has no package.
        built_in = ["opcache"] if [int(part) for part in config.version.split(".")] >= [8, 5] else []
        return struct(
            packages = [php + "-fpm"] + ["%s-%s" % (php, name) for name in distinct(config.extensions) if name not in built_in],
            pools = "/etc/php/%s/fpm/pool.d" % config.version,
            settings = "/etc/php/%s/fpm/conf.d/99-suil.ini" % config.version,
            service = php + "-fpm",
            program = "php-fpm" + config.version,
            sockets = "/run/php",
            pid = "/run/php/%s-fpm.pid" % php,
        )
    if config.suil.family == "redhat":
        for_system(config, "php", {"el": True, "fedora": True})
        if config.version:
            fail("php: on RHEL the version comes from the module stream or the repository, expected no `version`")
        names = [REDHAT.get(name, name) for name in distinct(config.extensions)]
        return struct(
            packages = ["php-fpm"] + ["php-" + name for name in names if name],
            pools = "/etc/php-fpm.d",
            settings = "/etc/php.d/99-suil.ini",
            service = "php-fpm",
            program = "php-fpm",
            sockets = "/run/php-fpm",
            pid = "/run/php-fpm/php-fpm.pid",
        )
    fail("php: `%s` is not supported, expected Debian, Ubuntu or RHEL" % config.suil.family)

# Lists of several layers concatenate, and two layers may well want the same extension.
def distinct(names):
    return {name: True for name in names}.keys()

def check_pools(config):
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
            fail("php: pool `%s` sets `%s`, which PHP reads once for all pools, expected it in `php.settings`" % (pool.name, name))

        # A larger upload would arrive as an empty request.
        upload = pool.settings.get("upload_max_filesize")
        post = pool.settings.get("post_max_size") or config.settings.get("post_max_size") or "8M"
        if upload and size(post) and size(upload) > size(post):
            fail("php: pool `%s` has an `upload_max_filesize` of %s and a `post_max_size` of %s, expected more for `post_max_size`" % (pool.name, upload, post))

# Bytes of a value such as `32M`; 0: no limit, or not a size.
def size(text):
    unit = {"K": 1024, "M": 1024 * 1024, "G": 1024 * 1024 * 1024}.get(text[-1:].upper())
    digits = text[:-1] if unit else text
    return int(digits) * (unit or 1) if digits.isdigit() else 0

def conf(pool, config, at):
    settings = {name: pool.settings[name] for name in pool.settings}
    if config.suil.family == "redhat":
        # The folder of the package belongs to the group of Apache.
        settings.setdefault("session.save_path", session_folder(pool))
    content = render(
        "pool.conf.j2",
        pool,
        user = pool.user or pool.name,
        socket = "%s/%s.sock" % (at.sockets, pool.name),
        debian = config.suil.family == "debian",
        web_user = find_web_user(),
        lines = ["php_admin_value[%s] = %s" % (name, format_value(name, settings[name])) for name in settings],
    )
    return file(
        "%s/%s.conf" % (at.pools, pool.name),
        content = content,
        validate = "%s -t -y %%s%s" % (at.program, known(settings, at)),
    )

def session_folder(pool):
    return "/var/lib/php/session-" + pool.name

def sessions(pool):
    return directory(session_folder(pool), owner = pool.user or pool.name, mode = "0700")

# All pools share one cache of compiled code. This setting keeps a pool from reading the code of another one there.
def all_settings(config, at):
    settings = {"opcache.validate_permission": "1"}
    settings.update({name: config.settings[name] for name in config.settings})
    lines = ["%s = %s" % (name, format_value(name, settings[name])) for name in settings]
    check = "test -f %s" + known(config.settings, at)
    return file(at.settings, content = "; Written by suil.\n" + "\n".join(lines) + "\n", validate = check)

# Words that PHP reads as a switch. `None` is a text only for cookies.
WORDS = ["", "yes", "no", "on", "off", "true", "false", "none", "null"]

# `E_ALL & ~E_NOTICE` is an expression, and a name in capitals with an underscore is a constant.
def format_value(name, value):
    if "${" in value:
        warn("`%s` has `${…}`, which PHP now gets as text" % name, help = "write the value of the variable instead")
    is_word = value.lower() in WORDS and not name.endswith("samesite")
    is_constant = value.isupper() and "_" in value and value.replace("_", "").isalnum()
    return value if is_word or is_constant or name == "error_reporting" else quote.php(value)

# FPM accepts any name of a setting, and ignores those that PHP does not know.
def known(settings, at):
    if not settings:
        return ""
    check = " && (for name in %s; do %s -i | grep -q \"^$name =>\" || { echo \"PHP has no setting $name\"; exit 1; }; done)"
    return check % (" ".join(list(settings)), at.program)

# Removes the pools that left the data. FPM would go on serving them. Behind nginx, no request may fail meanwhile: the new
# pools start, nginx reloads, and then the old ones end.
def replace_pools(config, at):
    names = " ".join([pool.name for pool in config.pools])
    find = "# the pools differ from those of the data\n" + assign(folder = at.pools, names = names, sockets = at.sockets, pid = at.pid) + render("find-pools.sh")
    title, remove, has_old = "remove pools that are no longer in the data", find + "keep_for_undo $old\nrm -f -- $old", find + '[ -n "$old" ]'
    if not [site for site in (module_config("nginx") or {}).get("sites", []) if site.get("php")]:
        return [command(title, run = remove, only_if = has_old, undo = "true")]
    start = command(
        "start new pools beside the old ones",
        run = find + render("start-pools.sh.j2", unit = at.service, program = at.program),
        only_if = find + '[ -n "$old$new" ]',
        undo = "true",
    )
    return [start, command(title, run = remove, only_if = has_old, undo = "true", triggered_by = [start], needs = ["service nginx"])]
