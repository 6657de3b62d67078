load("@stock//lib/accounts.star", "service_account")
load("@stock//lib/lists.star", "distinct")
load("@stock//lib/selinux.star", "UNCLAIMED", "clean_path", "php_booleans")
load("checks.star", "check_data", "describe_settings", "list_checks")
load("layout.star", "ACME", "MAIN", "find_system", "list_absent_paths", "list_http_settings")
load("sites.star", "find_certificate", "name_certificate", "write_key", "write_passwords", "write_site")

def resources(config):
    check_data(config)
    system = find_system(config)
    keys = [write_key(site) for site in config.sites if site.key]
    sites = [write_site(config, site) for site in config.sites]
    text = render("nginx.conf.j2", config, system = system, family = config.suil.family,
                  http = list_http_settings(config))
    main = file(MAIN, content = text, validate = "nginx -t -q -c %s")
    files = keys + sites + remove_sites(config) + [main]

    # Another module or a program on the node renews the certificates. nginx serves a site even after its file is gone.
    watched = ["file " + find_certificate(site) for site in config.sites if site.certificate]
    watched += ["file %s/*" % system["sites"]]

    # The module `php` has this command, so that nginx never passes requests to a pool that does not listen yet.
    watched += ["command start new pools beside the old ones"] if [site for site in config.sites if site.php] else []
    server = service("nginx", enabled = True, running = True, reload_on = files + watched, **describe_settings(config))
    folders = make_folders(config)
    return [
        package("nginx"),
        allow_in_selinux(config.sites, config.suil.family),
        create_temporary_certificates(config.sites),
        folders,
        [write_passwords(config, site) for site in config.sites if site.users != None],
        files,
        server,
        list_checks(config, text, sites, folders, files + [server]),
    ]

def remove_sites(config):
    gone = [file(path, ensure = "absent") for path in list_absent_paths(config)]

    # The distribution's own default site would take precedence over the sites of the data.
    if [site for site in config.sites if site.default_site]:
        if config.suil.family == "debian" and "/etc/nginx/sites-enabled/default" not in list_absent_paths(config):
            gone.append(link("/etc/nginx/sites-enabled/default", ensure = "absent"))
        elif config.suil.family == "alpine":
            gone.append(file("/etc/nginx/http.d/default.conf", ensure = "absent"))
    return gone

def make_folders(config):
    folders = [directory("/etc/nginx/keys", mode = "0700")] if [site for site in config.sites if site.key] else []

    # The package of Arch has no folder for sites.
    folders += [directory(find_system(config)["sites"])] if config.suil.family == "arch" else []

    # The module `php` declares the same users, and may come later. A root keeps its group, through which nginx may read
    # it.
    made = {}
    for site in [site for site in config.sites if site.php and site.root and site.create_root]:
        if not site.owner:
            made["user " + site.php] = service_account(site.php)
        owner = site.owner or site.php
        made.setdefault(site.root, directory(site.root, owner = owner, initial_group = None if site.owner else owner))
    return folders + made.values()

# The module `certificates` needs a running web server for the first certificate, and nginx needs a certificate to
# start.
def create_temporary_certificates(sites):
    names = distinct([name_certificate(site) for site in sites if site.certificate == "acme"])
    return [package("openssl"), directory(ACME)] + [
        command(
            "temporary certificate for " + name,
            run = script("create-certificate.sh", name = name, path = "%s/%s" % (ACME, name)),
            creates = "%s/%s/fullchain.pem" % (ACME, name),
            undo = "remove_folder %s/%s" % (ACME, name),
        )
        for name in names
    ] if names else []

READABLE = ["httpd_sys_rw_content_t", "httpd_sys_ra_content_t", "httpd_user_content_t"]
PUBLIC = ["public_content_t", "public_content_rw_t"]

# nginx may also listen on the ports of caches, such as 8080, and read the other kinds of web content.
def allow_in_selinux(sites, family):
    ports = distinct([site.listen for site in sites if site.listen not in [80, 443]])
    rules = [selinux_port(str(port), type = "http_port_t", instead = ["http_cache_port_t"]) for port in ports]
    if [site for site in sites if site.php]:
        rules += php_booleans(family)
    elif [site for site in sites if site.upstream]:
        rules.append(selinux_boolean("httpd_can_network_connect"))

    # If a root contains a variable of nginx, only the node knows its folders.
    served = [site for site in sites if site.root and "$" not in site.root and clean_path(site.root)]
    written = [clean_path(site.root) for site in served if site.php]
    for root in sorted(distinct([clean_path(site.root) for site in served])):
        if root in written:
            over = UNCLAIMED + ["httpd_sys_content_t"]
            rules.append(selinux_label(root, type = "httpd_sys_rw_content_t", over = over))
        else:
            instead = READABLE + PUBLIC
            rules.append(selinux_label(root, type = "httpd_sys_content_t", instead = instead, over = UNCLAIMED))
    return rules
