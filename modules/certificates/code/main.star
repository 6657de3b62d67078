SERVERS = {
    "letsencrypt": "https://acme-v02.api.letsencrypt.org/directory",
    "staging": "https://acme-staging-v02.api.letsencrypt.org/directory",
}
HOOK = "/etc/letsencrypt/renewal-hooks/deploy/suil"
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
    settings = file("/etc/letsencrypt/cli.ini", content = render("cli.ini.j2", config, address = SERVERS.get(config.server, config.server)))
    hook = file(HOOK, content = render("hook.sh.j2", config, services = names), mode = "0755")
    folders = [directory("/etc/letsencrypt/renewal-hooks/deploy"), directory(WEBROOT)]
    timer = service("certbot.timer" if debian else "certbot-renew.timer", enabled = True, running = True)
    made = []
    for item in config["items"]:
        made += certificate(item, SERVERS.get(config.server, config.server), config.key)
    return packages + folders + [settings, hook] + made + [timer]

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
    ask = "certbot certonly %s --cert-name %s --force-renewal --key-type %s %s" % (way, name, key or "$key", names)
    renewal = "/etc/letsencrypt/renewal/%s.conf" % name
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
        run = "%s\n%s\nRENEWED_LINEAGE=%s %s" % (FIND_KEY % lineage, ask, lineage, HOOK),
        unless = "%s\n%s" % (FIND_KEY % lineage, " && ".join(tests)),
    )]

FIND_KEY = """key=ecdsa
! openssl x509 -in %s/cert.pem -noout -text 2>/dev/null | grep -q 'Algorithm: rsaEncryption' || key=rsa"""

HAS_NAMES = """[ "$(openssl x509 -in %s/cert.pem -noout -ext subjectAltName | tr ', ' '\\n\\n' | sed -n 's/^DNS://p' | sort | tr '\\n' ' ')" = '%s ' ]"""
