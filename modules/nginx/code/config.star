load("@stock//lib/patterns.star", "LINE")

# The forms that `server_name` accepts: names with `*`, a name after a dot, `_`, and a regular expression after `~`.
SERVER_NAME = "[A-Za-z0-9._*:-]+|~[^\\s\"']+|\\$hostname"

# The arguments of one directive.
WORDS = "[^;{}#\\r\\n]*"

Config = schema(
    workers = t.string(default = "auto", pattern = LINE, doc = "worker processes: a number or auto"),
    connections = t.int(min = 16, max = 1048576, default = 1024, doc = "maximum connections for each worker"),
    user = t.string(optional = True, pattern = LINE,
        doc = "user of the workers; default: www-data on Debian, nginx elsewhere"),
    max_body = t.string(default = "1m", pattern = LINE,
        doc = "maximum size of a request body (`client_max_body_size`)"),
    settings = t.map(
        t.string(pattern = WORDS),
        keys = t.string(pattern = "[a-z][a-z0-9_]*"),
        default = {},
        doc = "directives for the `http` block; they override suil's defaults, and an empty value omits a directive. " +
              "A server name of more than 46 characters needs `server_names_hash_bucket_size: 128`",
    ),
    extra = t.string(default = "", doc = "lines to add to the `http` block, such as `limit_req_zone`"),
    main_extra = t.string(default = "", doc = "lines to add outside the `http` block, such as a `stream` block"),
    sites = t.list(
        t.object(
            name = t.string(pattern = SERVER_NAME,
                doc = "server name, as in `server_name`; use `_` with `default_site` for a catch-all site"),
            aliases = t.list(t.string(pattern = SERVER_NAME), default = [], doc = "additional server names"),
            listen = t.port(default = 80, doc = "port for plain HTTP"),
            default_site = t.bool(default = False, doc = "also answer requests for names that match no site"),
            root = t.path(optional = True, doc = "folder to serve"),
            php = t.string(
                optional = True,
                pattern = "[A-Za-z0-9_][A-Za-z0-9_.-]*",
                doc = "pool of the `php` module that runs the scripts in `root`. A path after the script, as in " +
                      "/remote.php/dav, works only if `extra` does not mention php",
            ),
            socket = t.path(optional = True, doc = "socket of a PHP pool that suil does not manage"),
            owner = t.string(optional = True,
                doc = "owner of `root` for a site with `php`; default: the user with the name of the pool"),
            create_root = t.bool(default = True,
                doc = "create `root` of a PHP site and give it to `owner`"),
            max_body = t.string(optional = True, pattern = "[0-9]+[kKmMgG]?",
                doc = "maximum size of a request body for this site"),
            upstream = t.list(t.string(), default = [],
                doc = "servers to proxy requests to, as HOST or HOST:PORT"),
            certificate = t.string(
                optional = True,
                pattern = "acme|/[^\\s;{}\"']+",
                doc = "`acme` for a certificate from the `certificates` module or certbot, or the path of a " +
                      "certificate chain on the node; enables port 443",
            ),
            redirect_to_https = t.bool(default = False,
                doc = "redirect plain HTTP to HTTPS; needs `certificate`"),
            key = t.secret(optional = True,
                doc = "private key, required if `certificate` is a path; stored in /etc/nginx/keys"),
            users = t.list(
                t.object(
                    name = t.string(pattern = "[^:#\\s][^:\\s]*", doc = "login name"),
                    password = t.secret(doc = "the password itself; the node gets a hash"),
                ),
                optional = True,
                doc = "ask visitors for one of these logins (basic authentication); an empty list admits nobody",
            ),
            status = t.int(optional = True, min = 200, max = 599,
                doc = "the status that `/` must give, such as 503 for a maintenance page"),
            skip_checks = t.list(t.enum("page", "certificate", "redirects", "upstreams", "files", "ports"),
                default = [],
                doc = "checks to leave out: `page`, `certificate`, `redirects`, `upstreams`, `files` or `ports`"),
            extra = t.string(default = "",
                doc = "lines to add to the server block; a `location /` replaces suil's location for `upstream`"),
        ),
        default = [],
        doc = "virtual hosts, one file each",
    ),
    absent_sites = t.list(t.string(pattern = SERVER_NAME), default = [],
        doc = "sites to remove, by file name in `conf.d` or `sites-enabled`"),
)
