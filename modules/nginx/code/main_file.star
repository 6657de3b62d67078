# The settings of nginx.conf, and what would end or break when the first run replaces that file.

load("@stock//packages/code/script.star", "assign")
load("locations.star", "list_outer_directives")

def list_defaults(config):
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
def http_settings(config):
    in_extra = [name for name in list_outer_directives(config.extra) if name != "ssl_protocols"]
    return {name: value for name, value in list_defaults(config).items() if name not in in_extra} | config.settings

# `text` is the new content of `main`. `sites` has the names and ports of the sites, and `own` the files that the run replaces or removes.
def check_takeover(config, main, text, sites, own):
    words = text.replace(";", " ").replace("{", " ").split()
    includes = [path if path.startswith("/") else "/etc/nginx/" + path for word, path in zip(words, words[1:]) if word == "include"]
    start = assign(main = main, includes = " ".join(includes)) + render("list-directives.sh")

    # Port 80 has the default site of the distribution.
    kept = words + sites + list(config.absent_sites) + ["_", "localhost", "80"]
    settings = http_settings(config)
    if is_given("max_body") or "client_max_body_size" in config.settings:
        kept.append("client_max_body_size")
    elif "client_max_body_size" in settings:
        kept = [word for word in kept if word != "client_max_body_size"]
    single = [name for name in list_defaults(config) if settings.get(name) and name != "ssl_protocols"]
    return [
        in_force(
            "servers in " + main,
            read = start + assign(kept = " ".join(kept)) + render("read-main-file.sh"),
            blocks = ["file " + main],
            help = "copy these lines into `nginx.extra`, or those outside `http` into `nginx.main_extra`. To end them, remove them from the file",
        ),
        in_force(
            "settings of nginx in other files",
            read = start + assign(names = " ".join(single), own = " ".join(own)) + render("read-second-settings.sh"),
            blocks = ["file " + main],
            help = "keep yours with `nginx.settings: {NAME: \"\"}`, or remove that line",
        ),
    ]
