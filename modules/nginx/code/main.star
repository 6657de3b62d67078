# The differences between the systems. The service of Alpine looks for the process in a folder of its own.
USUAL = {"user": "nginx", "pid": "/run/nginx.pid", "modules": "/usr/share/nginx/modules/*.conf", "sites": "/etc/nginx/conf.d"}

SYSTEMS = {
    "debian": {"user": "www-data", "modules": "/etc/nginx/modules-enabled/*.conf"},
    "redhat": {},
    "suse": {},
    "alpine": {"pid": "/run/nginx/nginx.pid", "modules": "/etc/nginx/modules/*.conf", "sites": "/etc/nginx/http.d"},
    "arch": {"user": "http"},
}

def resources(config):
    check_default_sites(config.sites)
    family = config.suil.family
    if family not in SYSTEMS:
        fail("nginx: this module does not support family `%s`, expected one of %s" % (family, ", ".join(SYSTEMS)))
    system = USUAL | SYSTEMS[family]
    folder = system["sites"]
    runs_as = config.user or system["user"]
    keys = [key(site) for site in config.sites if site.key]
    sites = [conf(site, folder, family) for site in config.sites]
    gone = [file(path(name, folder), ensure = "absent") for name in config.absent_sites]

    # The distribution's own default site would take precedence over the sites of the data.
    if [site for site in config.sites if site.default_site]:
        if family == "debian":
            gone.append(link("/etc/nginx/sites-enabled/default", ensure = "absent"))
        elif family == "alpine":
            gone.append(file(folder + "/default.conf", ensure = "absent"))

    main = file(
        "/etc/nginx/nginx.conf",
        content = render("nginx.conf.j2", config, runs_as = runs_as, system = system),
        validate = "nginx -t -q -c %s",
    )
    folders = [directory("/etc/nginx/keys", mode = "0700")] if keys else []

    # The package of Arch has no folder for sites.
    folders += [directory(folder)] if family == "arch" else []
    folders += php_folders(config.sites)
    acme = [site for site in config.sites if site.certificate == "acme"]
    temporary = [package("openssl"), directory(ACME)] if acme else []
    temporary += [temporary_certificate(site) for site in acme]
    changing = keys + sites + gone + [main]

    # Another module or a program on the node renews them.
    certificates = ["file " + certificate_path(site) for site in config.sites if site.certificate]
    server = service("nginx", enabled = True, running = True, reload_on = changing + certificates)
    return [package("nginx")] + temporary + folders + changing + [server]

ACME = "/etc/nginx/acme"

# The module `certificates` needs a running web server for the first certificate, and nginx a certificate for its start.
def temporary_certificate(site):
    if [c for c in site.name.elems() if not c.isalnum() and c not in ".-"]:
        fail("nginx: site `%s` has the certificate `acme`, expected a whole host name" % site.name)
    return command(
        "temporary certificate for " + site.name,
        run = TEMPORARY.replace("NAME", site.name).replace("FOLDER", ACME),
        creates = certificate_path(site),
    )

TEMPORARY = """if [ -e /etc/letsencrypt/live/NAME/fullchain.pem ]; then
    ln -sfn /etc/letsencrypt/live/NAME FOLDER/NAME
else
    umask 077
    mkdir -p FOLDER/NAME
    openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=NAME -keyout FOLDER/NAME/privkey.pem -out FOLDER/NAME/fullchain.pem 2>/dev/null
fi"""

def certificate_path(site):
    return "%s/%s/fullchain.pem" % (ACME, site.name) if site.certificate == "acme" else site.certificate

# The folders of the sites with PHP. The module `php` declares the same users, and may come later.
def php_folders(sites):
    made = {}
    for site in [site for site in sites if site.php and site.root]:
        if not site.owner:
            made["user " + site.php] = user(site.php, system = True, shell = "/usr/sbin/nologin", create_home = False)
        owner = site.owner or site.php
        made.setdefault(site.root, directory(site.root, owner = owner, group = None if site.owner else owner))
    return made.values()

# Refuses hidden files in each location with a folder of its own, which the rules of the server do not know.
def guard_locations(extra):
    parts = extra.split("{")
    guarded = parts[:1]
    for before, body in zip(parts, parts[1:]):
        is_location = list_directives(before)[-1:] == ["location"]
        own = list_directives(body.split("}")[0])
        guarded.append(NO_HIDDEN_FILES + body if is_location and ("alias" in own or "root" in own) else body)
    return "{".join(guarded)

NO_HIDDEN_FILES = ' if ($uri ~ "/\\.(?!well-known/)") { return 404; }'

def list_directives(text):
    code = " ".join([line.split("#")[0] for line in text.split("\n")])
    return [part.split()[0] for part in code.replace("}", ";").split(";") if part.strip()]

# nginx accepts one for each port.
def check_default_sites(sites):
    first = {}
    for site in [site for site in sites if site.default_site]:
        if site.listen in first:
            fail("nginx: `%s` and `%s` are both the default site of port %d, expected one" % (first[site.listen], site.name, site.listen))
        first[site.listen] = site.name

# The name of the site in file names and for the upstream, without characters that no host name has. nginx ignores files
# that begin with a dot.
def plain(name):
    name = name.replace("*", "_any")
    name = "_" + name if name.startswith(".") else name
    return "".join([c if c.isalnum() or c in "._-" else "_" for c in name.elems()])

def path(name, folder):
    return "%s/%s.conf" % (folder, plain(name))

def key_path(site):
    return "/etc/nginx/keys/%s.key" % plain(site.name)

# A regular expression may contain braces.
def quoted(name):
    return '"%s"' % name if name.startswith("~") else name

def key(site):
    return file(key_path(site), content = site.key, mode = "0600", diff = False)

def conf(site, folder, family):
    if not site.root and not site.upstream:
        fail("nginx: site `%s` has neither `root` nor `upstream`, expected one of them" % site.name)
    if site.php and (site.upstream or not site.root):
        fail("nginx: site `%s` has `php`, expected `root` and no `upstream`" % site.name)
    if site.certificate == "acme" and site.key:
        fail("nginx: site `%s` has the certificate `acme`, expected no `key`" % site.name)
    if site.certificate and site.certificate != "acme" and not site.key:
        fail("nginx: site `%s` has a `certificate` and no `key`" % site.name)
    content = render(
        "site.conf.j2",
        site,
        certificate_path = certificate_path(site),
        key_path = "%s/%s/privkey.pem" % (ACME, site.name) if site.certificate == "acme" else key_path(site),
        backend = plain(site.name),
        socket = "/run/%s/%s.sock" % ("php" if family == "debian" else "php-fpm", site.php),
        guarded_extra = guard_locations(site.extra),
        # nginx accepts one location of each name.
        own_location = "location / {" in " ".join(site.extra.split()),
        names = [quoted(name) for name in [site.name] + site.aliases],
    )
    return file(path(site.name, folder), content = content)
