load("@stock//packages/code/script.star", "assign")

SERVERS = {
    "letsencrypt": "https://acme-v02.api.letsencrypt.org/directory",
    "staging": "https://acme-staging-v02.api.letsencrypt.org/directory",
}
SETTINGS = "/etc/letsencrypt/cli.ini"
HOOK = "/etc/letsencrypt/renewal-hooks/deploy/suil"
RENEWAL = "/etc/letsencrypt/renewal/%s.conf"
WEBROOT = "/var/lib/letsencrypt/webroot"

def resources(config):
    if config.suil.family not in ["debian", "redhat"]:
        fail("certificates: `%s` is not supported, expected Debian, Ubuntu or RHEL" % config.suil.family)
    names = {}
    for item in config["items"]:
        if name_of(item) in names:
            fail("certificates: two certificates have the name `%s`" % name_of(item))
        names[name_of(item)] = item.reload
    debian = config.suil.family == "debian"
    plugins = {item.plugin: True for item in config["items"] if item.plugin}
    packages = [package("certbot"), package("openssl")] + [package("python3-certbot-dns-" + name) for name in plugins]

    # These settings count for each renewal, also of certificates made by hand. So the server and the type of key are not among them.
    settings = file(SETTINGS, content = render("cli.ini.j2", config))
    hook = file(HOOK, content = render("hook.sh.j2", config, services = names), mode = "0755")
    folders = [directory("/etc/letsencrypt/renewal-hooks/deploy"), directory(WEBROOT)]
    timer = service("certbot.timer" if debian else "certbot-renew.timer", enabled = True, running = True)
    made = []
    for item in config["items"]:
        made += certificate(item, SERVERS.get(config.server, config.server), config.key)
    return packages + folders + [settings, hook] + made + [timer, keep_hooks(settings), warn_of_lost_names(config["items"]), warn_of_lost_hooks(config["items"])]

FIND_HOOKS = """grep -noE '^ *(pre|post|deploy|renew)[-_]hook' "$settings" 2>/dev/null | sed "s|^\\([0-9]*\\): *\\(.*\\)|$settings:\\1: \\2 would end|"
"""

def keep_hooks(settings):
    return in_force(
        "hooks in " + SETTINGS,
        read = assign(settings = SETTINGS) + FIND_HOOKS,
        blocks = [settings],
        help = "move each command to a script in the folder `pre`, `post` or `deploy` of /etc/letsencrypt/renewal-hooks",
    )

def warn_of_lost_names(items):
    return in_force(
        "names in the certificates",
        read = assign(wanted = "\n".join(["%s %s" % (name_of(item), " ".join(item.names).lower()) for item in items])) + render("read-lost-names.sh"),
        warning = "these names lose their certificate",
        help = "if they are still in use, add them to `names`",
    ) if items else None

FIND_STANDALONE_HOOKS = """for file in $(grep -lsx 'authenticator = standalone' $files); do grep -HnoE '^(pre|post)_hook' "$file" || :; done
"""

def warn_of_lost_hooks(items):
    files = [RENEWAL % name_of(item) for item in items if item.by != "standalone"]
    return in_force(
        "hooks of standalone proofs",
        read = assign(files = " ".join(files)) + FIND_STANDALONE_HOOKS,
        warning = "these hooks end with the standalone proof",
        help = "if one does more than stop and start the web server, move it to the folder `pre` or `post` of /etc/letsencrypt/renewal-hooks",
    ) if files else None

# The name of the folder in /etc/letsencrypt/live.
def name_of(item):
    return item.names[0].removeprefix("*.")

def certificate(item, server, key):
    name = name_of(item)
    secrets = []
    if item.by == "webroot":
        way = "--webroot -w " + WEBROOT
    elif item.by == "standalone":
        if [site for site in (module_config("nginx") or {}).get("sites", []) if site.get("listen", 80) == 80]:
            fail("certificates: `%s` is proven by `standalone`, but nginx has port 80, expected a site of that name with `certificate: acme`, or `by: dns`" % name)
        way = "--standalone"
    elif item.plugin and item.credentials:
        path = "/etc/letsencrypt/suil-%s.ini" % name
        secrets = [file(path, content = item.credentials, mode = "0600", diff = False)]
        way = "--dns-%s --dns-%s-credentials %s" % (item.plugin, item.plugin, path)
    else:
        fail("certificates: `%s` is proven by DNS, expected `plugin` and `credentials`" % name)
    if item.by != "dns" and [other for other in item.names if other.startswith("*.")]:
        fail("certificates: `%s` has a name with `*`, expected `by: dns`" % name)
    lineage = "/etc/letsencrypt/live/" + name
    names = " ".join(["-d " + quote.shell(other) for other in item.names])

    # A certificate of another server or key is not due, so certbot would keep it.
    ask = "certbot certonly %s --cert-name %s --force-renewal --server %s --key-type %s %s \"$@\"" % (way, name, quote.shell(server), key or "$key", names)
    renewal = RENEWAL % name
    keep_options = assign(renewal = renewal, by = item.by, new_key = key or "") + render("keep-options.sh")
    tests = [HAS_NAMES % (lineage, " ".join(sorted([other.lower() for other in item.names])))]
    tests += ["grep -qxF -e %s %s" % (quote.shell("server = " + server), renewal)] + (['[ "$key" = %s ]' % key] if key else [])

    # certbot renews in the way of the first time. Its plugins for web servers work beside them, so they may stay.
    authenticator = "dns-" + item.plugin if item.by == "dns" else item.by
    tests += ["grep -qxE -e %s %s" % (quote.shell("authenticator = (%s|nginx|apache)" % authenticator), renewal)]

    # It also keeps the folder for the proofs, and a site of the data serves only that of suil.
    sites = [site for site in (module_config("nginx") or {}).get("sites", []) if site.get("certificate") == "acme"]
    served = [other for site in sites for other in [site["name"]] + list(site.get("aliases", [])) if other in item.names]
    if item.by == "webroot" and served:
        keys = " ".join(["-e " + quote.shell(other + " = /") for other in ["webroot_path"] + served])
        tests.append("! grep -F %s %s | grep -qvF ' = %s'" % (keys, renewal, WEBROOT))
    return secrets + [command(
        "certificate for " + name,
        run = "%s\n%s%s\nRENEWED_LINEAGE=%s %s" % (FIND_KEY % lineage, keep_options, ask, lineage, HOOK),
        unless = "%s\n%s" % (FIND_KEY % lineage, " && ".join(tests)),
    )]

FIND_KEY = """key=ecdsa
! openssl x509 -in %s/cert.pem -noout -text 2>/dev/null | grep -q 'Algorithm: rsaEncryption' || key=rsa"""

HAS_NAMES = """[ "$(openssl x509 -in %s/cert.pem -noout -ext subjectAltName | tr ', ' '\\n\\n' | sed -n 's/^DNS://p' | sort | tr '\\n' ' ')" = '%s ' ]"""
