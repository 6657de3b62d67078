# The paths of nginx on each system, and the settings of its main file.

load("@stock//lib/lists.star", "distinct")
load("locations.star", "list_outer_directives")

MAIN = "/etc/nginx/nginx.conf"
ACME = "/etc/nginx/acme"

USUAL = {
    "user": "nginx",
    "pid": "/run/nginx.pid",
    "modules": "/usr/share/nginx/modules/*.conf",
    "sites": "/etc/nginx/conf.d",
}

# The service of Alpine looks for the process in a folder of its own.
SYSTEMS = {
    "debian": {"user": "www-data", "modules": "/etc/nginx/modules-enabled/*.conf"},
    "redhat": {},
    "suse": {},
    "alpine": {"pid": "/run/nginx/nginx.pid", "modules": "/etc/nginx/modules/*.conf", "sites": "/etc/nginx/http.d"},
    "arch": {"user": "http"},
}

def find_system(config):
    family = config.suil.family
    if family not in SYSTEMS:
        fail("nginx: this module does not support family `%s`, expected one of %s" % (family, ", ".join(SYSTEMS)))
    return USUAL | SYSTEMS[family] | ({"user": config.user} if config.user else {})

# The name of a site in file names and for its upstream. nginx ignores files that begin with a dot.
def to_file_name(name):
    name = name.replace("*", "_any")
    name = "_" + name if name.startswith(".") else name
    return "".join([c if c.isalnum() or c in "._-" else "_" for c in name.elems()])

def find_site_path(config, name):
    return "%s/%s.conf" % (find_system(config)["sites"], to_file_name(name))

def list_enabled_paths(config, names):
    paths = ["/etc/nginx/sites-enabled/" + to_file_name(name) + ending for name in names for ending in ["", ".conf"]]
    return paths if config.suil.family == "debian" else []

# A name may be in `sites` as well: then that site replaces the site in `sites-enabled`.
def list_absent_paths(config):
    kept = [site.name for site in config.sites]
    paths = [find_site_path(config, name) for name in config.absent_sites if name not in kept]
    return distinct(paths + list_enabled_paths(config, config.absent_sites))

def list_default_settings(config):
    return {
        "sendfile": "on",
        "tcp_nopush": "on",
        "types_hash_max_size": "2048",
        "server_tokens": "off",
        "client_max_body_size": config.max_body,
        "gzip": "on",
        "ssl_protocols": "TLSv1.2 TLSv1.3",
    }

# The directives of the block `http`. An empty value leaves one out. nginx refuses to have a default again in `extra`.
def list_http_settings(config):
    in_extra = [name for name in list_outer_directives(config.extra) if name != "ssl_protocols"]
    defaults = list_default_settings(config)
    return {name: value for name, value in defaults.items() if name not in in_extra} | config.settings
