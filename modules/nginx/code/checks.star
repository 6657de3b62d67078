load("@stock//lib/accounts.star", "list_closed_paths")
load("@stock//lib/lists.star", "distinct")
load("layout.star", "ACME", "MAIN", "find_site_path", "find_system", "list_absent_paths")
load("layout.star", "list_default_settings", "list_http_settings")
load("locations.star", "list_bypassed_locations", "list_directives", "list_locations_without_php")
load("locations.star", "list_outer_directives", "list_sent_scripts")
load("probes.star", "check_pages")
load("sites.star", "covers", "find_socket", "list_certificates", "list_names", "list_pools", "list_ports")
load("sites.star", "name_certificate")

def check_data(config):
    defaults, owners = {}, {}
    for site in config.sites:
        check_site(site)
        if site.default_site and defaults.setdefault(site.listen, site.name) != site.name:
            both = (defaults[site.listen], site.name, site.listen)
            fail("nginx: `%s` and `%s` are both the default site of port %d, expected one" % both)

        # nginx would ignore the name in the second site.
        for name in [name.lower() for name in list_names(site) if name != "_"]:
            other = owners.setdefault((name, site.listen), site.name)
            if other != site.name:
                fail("nginx: `%s` is used by both sites `%s` and `%s`, expected only one" % (name, other, site.name))
    warn_of_closed_ports(config.sites)

def check_site(site):
    has_acme = site.certificate == "acme"
    for is_wrong, text in [
        (not site.root and not site.upstream and not answers_by_itself(site),
         "neither `root` nor `upstream`, expected one of them, or a `return` in `extra`"),
        (site.php and (site.upstream or not site.root), "`php`, expected `root` and no `upstream`"),
        ("$" in (site.root or "") and [c for c in site.root.elems() if c <= " " or c in ";\"'#"],
         "a `root` with `$`, expected no space, quote, `;` or `#` beside a variable of nginx"),
        (site.redirect_to_https and not site.certificate, "`redirect_to_https`, expected a `certificate`"),
        (has_acme and site.key, "the certificate `acme`, expected no `key`"),
        (site.certificate and not has_acme and not site.key, "a `certificate` and no `key`"),
    ]:
        if is_wrong:
            fail("nginx: site `%s` has %s" % (site.name, text))

def answers_by_itself(site):
    return [name for name in list_directives(site.extra.replace("{", ";")) if name in ["return", "rewrite"]]

def warn_of_closed_ports(sites):
    firewall = module_config("firewall")
    if not firewall or firewall.get("incoming") != "drop" or firewall.get("extra"):
        return
    ranges = [rule["port"].split("-") for rule in firewall["allow"] if rule["protocol"] == "tcp"]
    for port, name in {port: site.name for site in sites for port in list_ports(site)}.items():
        if not [ends for ends in ranges if int(ends[0]) <= port and port <= int(ends[-1])]:
            help = "add `{port: %d}` to `firewall.allow`, with `from: 127.0.0.1` if the site is only for localhost"
            warn("the firewall blocks port %d of the site `%s`" % (port, name), help = help % port)

def read(name, **variables):
    return script("list-directives.sh", name, **variables)

FIELDS = {
    "workers": "worker_processes",
    "connections": "worker_connections",
    "user": "user",
    "max_body": "client_max_body_size",
}

# A takeover names these even if they are in a private file. The ones that restrict access come first.
NOTABLE_DIRECTIVES = """
    auth_basic auth_request allow deny internal limit_except limit_req limit_conn secure_link ssl_verify_client
    ssl_certificate location if return rewrite root alias proxy_pass fastcgi_pass uwsgi_pass add_header
""".split()

# The attributes of the service for a takeover.
def describe_settings(config):
    given = [name for field, name in FIELDS.items() if is_given(field, by_user = True)] + list(config.settings)
    given += [name + end for name in list_outer_directives(config.extra + config.main_extra) for end in ["", " *"]]
    for site in config.sites:
        fields = {"root": site.root, "ssl_certificate*": site.certificate, "return": site.redirect_to_https}
        fields |= {"if ($host = *": site.redirect_to_https}
        fields |= {"client_max_body_size": site.max_body, "*proxy_pass": site.upstream, "*fastcgi_pass": site.php}
        names = [name for name in fields if fields[name]] + list_outer_directives(site.extra)
        given += ["%s:* %s" % (host, name) for host in list_names(site) for name in names]
    gone = list_absent_paths(config)
    gone += ["/etc/nginx/sites-enabled/default"] if [site for site in config.sites if site.default_site] else []
    moved = [name.lower() for site in config.sites for name in list_names(site) if name != "_"]
    return {
        "settings": read("list-settings.sh", gone = gone, moved = moved, successor = name_successor(config.sites)),
        "given_settings": given,
        "public_settings": NOTABLE_DIRECTIVES,
        "settings_help": "to keep a value, set it in `nginx.settings`, `nginx.connections`, " +
                         "or a site's `aliases` or `extra`",
    }

# The name of the site that gets the requests of a removed site named `_`.
def name_successor(sites):
    names = [name for site in sites for name in list_names(site) if name == "_"]
    names += [site.name.lower() for site in sites if site.default_site or len(sites) == 1]
    return names[0] if names else ""

# `text` is the content of nginx.conf. `needs` has the files and the service.
def list_checks(config, text, sites, folders, needs):
    own = [find_site_path(config, site.name) for site in config.sites]
    return [
        check_names(config, own, needs),
        check_uploads(config.sites, needs),
        check_other_modules(config, needs),
        check_first_sites(config, sites),
        check_access(config, needs + folders),
        check_groups(find_system(config), needs),
        check_aliases([site for site in config.sites if site.certificate == "acme"]),
        check_locations(config, sites),
        check_main_file(config, text, own + list_absent_paths(config)),
        check_hidden_sites(config, own + list_absent_paths(config), sites),
        check_scripts(config, sites),
        check_secret_files(config, needs),
        check_pages(config),
    ]

def check_names(config, own, needs):
    names = {name.lower(): path for site, path in zip(config.sites, own) for name in list_names(site) if name != "_"}
    return in_force(
        "sites of nginx",
        read = read("read-sites.sh", folder = find_system(config)["sites"], own = own),
        values = names,
        help = "remove the name or address from the other file, list that file in `absent_sites`, or apply with " +
               "`--prune` if suil wrote it. You can also add the same `listen` to your site's `extra`",
        needs = needs,
    ) if names else None

# The hidden site may have had a redirect or a login.
def check_hidden_sites(config, own, files):
    sites = [
        "%s,%d,%s" % (name.lower(), port, find_site_path(config, site.name))
        for site in config.sites
        for name in list_names(site)
        for port in list_ports(site)
        if name != "_" and not name.startswith("~")
    ]
    return in_force(
        "sites that were made by hand",
        read = read("read-hidden-sites.sh", folder = find_system(config)["sites"], own = own, sites = sites),
        blocks = files,
        help = "copy the settings that you need from that file to the site, such as `redirect_to_https`, or " +
               "`certificate: acme` for a certbot certificate. Then add the file's name to `nginx.absent_sites`",
    ) if sites else None

# Without `default_server`, the first site of a port answers for all other names. A new file may come before it.
def check_first_sites(config, files):
    taken = [port for site in config.sites if site.default_site for port in list_ports(site)]
    ports = [(site.name, port) for site in config.sites for port in list_ports(site) if port not in taken]
    pairs = ["%s,%d" % (find_site_path(config, name), port) for name, port in ports]
    folder = find_system(config)["sites"]
    return in_force(
        "default sites of nginx",
        read = read("read-first-sites.sh", pairs = pairs, gone = list_absent_paths(config), folder = folder),
        blocks = files,
        help = "add `default_server` to that `listen`, or set `default_site` on one of your sites",
    ) if pairs else None

# The first run must not drop a server or a limit. It replaces or removes the files in `own`.
def check_main_file(config, text, own):
    words = text.replace(";", " ").replace("{", " ").split()
    includes = [path for word, path in zip(words, words[1:]) if word == "include"]
    includes = [path if path.startswith("/") else "/etc/nginx/" + path for path in includes]
    sites = [word for site in config.sites for word in list_names(site) + list_ports(site)]

    # Port 80 has the default site of the distribution.
    kept = words + sites + list(config.absent_sites) + ["_", "localhost", "80"]
    settings = list_http_settings(config)
    if is_given("max_body") or "client_max_body_size" in config.settings:
        kept.append("client_max_body_size")
    elif "client_max_body_size" in settings:
        kept = [word for word in kept if word != "client_max_body_size"]
    single = [name for name in list_default_settings(config) if settings.get(name) and name != "ssl_protocols"]
    library = read("read-main-file.sh", main = MAIN, includes = includes, kept = kept, names = single, own = own)
    return [
        in_force(
            "servers in " + MAIN,
            read = library + "list_dropped_servers",
            blocks = ["file " + MAIN],
            help = "to keep these lines, copy them into `nginx.extra` (or `nginx.main_extra` for lines outside " +
                   "`http`). Otherwise remove them from the file",
        ),
        in_force(
            "settings of nginx in other files",
            read = library + "list_second_settings",
            blocks = ["file " + MAIN],
            help = "to keep your line, set `nginx.settings: {NAME: \"\"}`. Otherwise remove the line",
        ),
    ]

# A worker has the groups that its user had when it started.
def check_groups(system, needs):
    library = script("read-groups.sh", pid_file = system["pid"], user = system["user"])
    return in_force(
        "groups of the workers of nginx",
        read = library + "list_missing_groups",
        repair = library + 'nginx -s reload\nfor _ in 1 2 3 4 5; do [ -z "$(list_missing_groups)" ] || sleep 1; done',
        undo = "true",
        needs = needs,
    )

# nginx starts without access to these paths, and answers each request with an error.
def check_access(config, needs):
    user = find_system(config)["user"]
    paths = [("-x", site.root) for site in config.sites if site.root and not site.upstream and "$" not in site.root]
    paths += [("-w", find_socket(config, site)) for site in config.sites if site.php]
    return in_force(
        "access of the workers of nginx",
        read = list_closed_paths(user, distinct(paths), "the user %s cannot use `%%s`" % user),
        help = "give that user or its group access to the path and to all its parent folders",
        needs = needs,
    ) if paths else None

# After a pool got another name or user, the folders for uploads still belong to the earlier user.
def check_uploads(sites, needs):
    users = {pool["name"]: pool.get("user") or pool["name"] for pool in list_pools() or []}
    served = [site for site in sites if site.php in users and not site.socket and not site.owner]
    return in_force(
        "folders of the sites with PHP",
        read = "".join([script("read-folders.sh", root = site.root, user = users[site.php]) for site in served]),
        warning = "PHP cannot write to these folders, because they belong to another service account",
        help = "make the pool's user their owner, or set the pool's `user` to their current owner",
        needs = needs,
    ) if served else None

# By default, a pool runs as a new user, who may not be able to read an existing site.
def check_scripts(config, files):
    pools = [pool["name"] for pool in list_pools() or [] if not pool.get("user")]
    reads = [
        script("read-closed-scripts.sh", root = site.root, user = site.php, socket = find_socket(config, site),
               site = find_site_path(config, site.name))
        for site in config.sites
        if site.php in pools and not site.socket
    ]
    return in_force(
        "scripts that the pools of PHP must read",
        read = "".join(reads),
        blocks = files,
        help = "set the pool's `user` and the site's `owner` to the owner of these files",
    ) if reads else None

# A file with a secret is private, and a new site has no earlier answer that would show the fault.
def check_secret_files(config, needs):
    served = [site for site in config.sites if site.php]
    reads = [script("read-closed-secrets.sh", root = site.root, socket = find_socket(config, site)) for site in served]
    return in_force(
        "access of PHP to its private files",
        read = "".join(reads),
        help = "give the `file` that user as its `owner`, or a `group` of that user",
        needs = needs,
    ) if served else None

# Without the other module, only the node knows whether it has a pool or a certificate.
def check_other_modules(config, needs):
    sockets = [find_socket(config, site) for site in config.sites if site.php and (site.socket or list_pools() == None)]
    tests = [("-S", path, "no PHP pool listens at " + path) for path in sockets]
    if list_certificates() == None:
        paths = ["%s/%s" % (ACME, site.name) for site in config.sites if site.certificate == "acme"]
        tests += [("-L", path, path + " has only a temporary certificate") for path in paths]
    test = "[ %s %s ] || printf '%%s\\n' %s"
    lines = [test % (flag, quote.shell(path), quote.shell(text)) for flag, path, text in tests]
    return in_force(
        "pools and certificates of nginx",
        read = "\n".join(lines),
        help = "add the module `php` or `certificates` with an item of that name",
        needs = needs,
    ) if lines else None

# An alias may be an address or an inner name, for which no certificate is wanted. So it is only a warning.
def check_aliases(sites):
    items = {item["names"][0].removeprefix("*."): item for item in list_certificates() or []}
    pairs = [(site, items[name_certificate(site)]) for site in sites if name_certificate(site) in items]
    missing = [(alias, site.name) for site, item in pairs for alias in site.aliases if not covers(item, alias)]
    return warn_of(
        "aliases in the certificates",
        ["`%s` of the site %s" % pair for pair in missing],
        warning = "browsers will reject these aliases, because the site's certificate does not cover them",
        help = "add them to the certificate's `names` in `certificates.items`",
    )

def check_locations(config, files):
    with_php = [site for site in config.sites if site.php]
    unrun = [(head, site.name) for site in with_php for head in list_locations_without_php(site.extra)]
    return [
        refuse_new_lines(
            "limits in the sites with PHP",
            config,
            [(site, lines + ["fastcgi_pass"]) for site in with_php for lines in list_bypassed_locations(site.extra)],
            blocks = files,
            fault = "does not restrict access to PHP scripts, because the PHP location takes precedence",
            help = "to deny all clients, write `if ($uri ~* PATTERN) { return 403; }`. " +
                   "The module's manual shows how to allow only some clients",
        ),
        refuse_new_lines(
            "scripts that nginx sends as text",
            config,
            [(site, lines) for site in config.sites for lines in list_sent_scripts(site.extra)],
            blocks = files,
            fault = "sends the source code of a script instead of running it",
            help = "make the script the last argument, as in `try_files $uri /index.php$is_args$args`",
        ),
        warn_of(
            "scripts in the sites with PHP",
            ["%s of the site `%s`" % pair for pair in unrun],
            warning = "these locations answer 404 for PHP scripts instead of running them",
            help = "add `fastcgi_pass`, as the module's manual shows",
        ),
    ]

# A fault that the site has already is only a warning, so that it holds back no other change. Each finding is a site,
# and the lines that make up its fault.
def refuse_new_lines(name, config, findings, blocks, fault, help):
    def read(state):
        return "".join([
            script("find-lines.sh", site = find_site_path(config, site.name), state = state,
                   lines = "\n".join(lines), message = "%s of the site `%s` %s" % (lines[0], site.name, fault))
            for site, lines in findings
        ])

    return [
        in_force("new " + name, read = read("new"), blocks = blocks, help = help),
        in_force(name, read = read("old"), warning = "a site exposes its PHP scripts", help = help),
    ] if findings else None

# Unlike `warn`, it lists several lines below one warning.
def warn_of(name, lines, warning, help):
    read = "\n".join(["printf '%s\\n' " + quote.shell(text) for text in lines])
    return in_force(name, read = read, warning = warning, help = help) if lines else None
