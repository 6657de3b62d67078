# The files of a site.

load("layout.star", "ACME", "find_site_path", "find_system", "to_file_name")
load("locations.star", "NO_SOURCE", "guard_locations", "has_handler", "list_outer_statements", "list_statements")

def write_site(config, site):
    defaults = [other for other in config.sites if other.default_site and other.certificate]
    has_acme = site.certificate == "acme"
    statements = list_statements(site.extra.replace("{", ";"))
    logins = [words for words in statements if words[0] == "auth_basic" and words[1:] != ["off"]]
    content = render(
        "site.conf.j2",
        site,
        certificate_path = format_path(find_certificate(site) or ""),
        is_default_with_tls = defaults[:1] == [site],
        root_path = format_path(site.root or ""),
        key_path = "%s/%s/privkey.pem" % (ACME, name_certificate(site)) if has_acme else find_key(site),
        password_file = find_password_file(site) if site.users != None else "",
        backend = to_file_name(site.name),
        servers = list_servers(site),
        socket = quote.nginx("unix:" + find_socket(config, site)) if site.php else None,
        # A rule for `/a.php` would not hold for `/a.php/b`.
        has_path_info = "php" not in site.extra,
        guarded_extra = guard_locations(site.extra),
        no_source = NO_SOURCE,
        has_handler = has_handler([words[0] for words in statements]),
        # A location does not inherit it.
        outer_try_files = [" ".join(words) for words in list_outer_statements(site.extra) if words[0] == "try_files"],
        takes_password = site.users != None or bool(logins),
        # nginx accepts one location of each name.
        own_location = "location / {" in " ".join(site.extra.split()),
        # A regular expression keeps its `$` and its backslashes, and may contain braces.
        names = ['"%s"' % name if name.startswith("~") else name for name in list_names(site)],
    )
    return file(find_site_path(config, site.name), content = content)

# nginx avoids a server for 10 seconds after a failure, and so would have none left when the next server restarts. As
# backups, the same servers are always tried. Servers with their own options are left as they are.
def list_servers(site):
    servers = [" ".join([quote.nginx(word) for word in server.split()]) for server in site.upstream]
    has_options = any([len(server.split()) > 1 for server in site.upstream])
    if len(servers) < 2 or has_options:
        return servers
    return servers + [server + " backup max_fails=0" for server in servers]

# The workers read this file for each request.
def write_passwords(config, site):
    names = [user.name for user in site.users]
    for name in [name for at, name in enumerate(names) if name in names[:at]]:
        fail("nginx: site `%s` has the user `%s` twice, expected one password for each user" % (site.name, name))

    group = find_system(config)["user"].split()[-1]
    return file(find_password_file(site), content = render("htpasswd.j2", site), group = group, mode = "0640")

def find_password_file(site):
    return "/etc/nginx/%s.htpasswd" % to_file_name(site.name)

def write_key(site):
    return file(find_key(site), content = site.key, mode = "0600", diff = False)

def find_key(site):
    return "/etc/nginx/keys/%s.key" % to_file_name(site.name)

# The data may use variables of nginx in a path.
def format_path(text):
    return text if "$" in text and not [c for c in text.elems() if c <= " " or c in ";\"'#"] else quote.nginx(text)

def list_ports(site):
    return [site.listen] + ([443] if site.certificate else [])

def list_names(site):
    return [site.name] + site.aliases

def list_pools():
    return (module_config("php") or {}).get("pools")

def list_certificates():
    return (module_config("certificates") or {}).get("items")

def find_socket(config, site):
    pools = list_pools()
    if not site.socket and pools != None and site.php not in [pool["name"] for pool in pools]:
        known = ", ".join(["`%s`" % pool["name"] for pool in pools]) or "none"
        fail("nginx: site `%s` has the pool `%s`, " % (site.name, site.php) +
             "expected one of `php.pools` (%s), or `socket` for a pool made by hand" % known)
    return site.socket or "/run/%s/%s.sock" % ("php" if config.suil.family == "debian" else "php-fpm", site.php)

def find_certificate(site):
    return "%s/%s/fullchain.pem" % (ACME, name_certificate(site)) if site.certificate == "acme" else site.certificate

# The name of the item of the module `certificates` that covers a site. Its own name comes first.
def name_certificate(site):
    items = list_certificates()
    covering = [item["names"][0].removeprefix("*.") for item in items or [] if covers(item, site.name)]
    expected = "nginx: site `%s` has the certificate `acme`, expected " % site.name
    if items != None and not covering:
        fail(expected + "an item with that name in `certificates.items`")
    name = site.name if site.name in covering or not covering else covering[0]
    if [c for c in name.elems() if not c.isalnum() and c not in ".-"]:
        fail(expected + "a plain host name without wildcards")
    return name

def covers(item, host):
    wanted = [host.lower(), "*." + host.lower().partition(".")[2]]
    return bool([name for name in item["names"] if name.lower() in wanted])
