load("application.star", "apply_settings", "assign", "has_resolver_settings")
load("links.star", "is_v6", "list_lower", "list_members", "match_stanzas", "sort_lower_first")

MAIN = "/etc/network/interfaces"

def ifupdown(config, links):
    needs = ["ifupdown"] if config.suil.family == "debian" else []
    if has_resolver_settings(config, links):
        needs.append("openresolv" if config.suil.family == "alpine" else "resolvconf")
    ordered = sort_lower_first(links)
    conf = file(MAIN + ".d/suil", content = render("interfaces.j2", links = [build_stanzas(link) for link in ordered], search = config.search))

    # Under a name that no interface has, a stanza does nothing, and all its lines stay for the administrator.
    patterns = [match_stanzas(link) for link in ordered if match_stanzas(link)]
    renamed = [replace(MAIN, match = pattern, text = "\\1-before-suil\\2") for pattern in patterns]
    stack = "\n".join([" ".join([link["name"]] + list_lower(link)) for link in ordered])
    library = assign(stack = stack, stanzas = "|".join(patterns)) + render("ifupdown-files.sh")
    ending = in_force(
        "the earlier settings in " + MAIN,
        read = library + "list_ending_options",
        warning = "suil takes over interfaces of %s, and these lines end" % MAIN,
        help = "put those that you need into the data, or into a stanza `iface NAME inet manual`",
    ) if patterns else None
    packages = [package(name) for name in needs]

    # A planned edit fails if a command has changed the file since the plan, so these come after `renamed`.
    edit = lambda title, condition, test, run: command(title, only_if = "# %s\n" % condition + library + test, run = library + run, needs = packages, guards_access = True)
    returned = edit("return of the stanzas in %s that the data no longer replaces" % MAIN, "the file has such a stanza", '[ -n "$(list_free_stanzas)" ]', "return_stanzas")
    include = edit("line `source` in " + MAIN, "the file of suil is not read", "! reads_own_file", "add_source")
    servers = None
    if "resolvconf" in needs and not [link for link in ordered if link["dns"] or link["dhcp"]]:
        servers = edit("copy of the present name servers for resolvconf", "no other setting gives name servers", '[ -n "$(list_ending_servers)" ]', "keep_servers")
    restart = library + render("ifupdown.sh")
    return packages + [directory(MAIN + ".d"), conf] + renamed + [
        returned,
        include,
        servers,
        ending,
        service("networking", enabled = True),
    ] + apply_settings(config, links, "ifupdown", [conf, include] + renamed, restart + "apply_ifupdown", restart + "undo_ifupdown")

# ifupdown has a stanza for each address. Commands belong to the first one, and routes to the last: they may need any address.
def build_stanzas(link):
    name = link["name"]
    heads = [("inet", "dhcp", None)] if link["dhcp"] else []
    heads += [("inet6" if is_v6(address) else "inet", "static", address) for address in link["addresses"]]
    heads = heads or [("inet", "manual", None)]
    before = []
    if link["vlan"]:
        before = ["ip link add link %s name %s type vlan id %d || true" % (link["vlan"].link, name, link["vlan"].id)]
    elif link["bond"]:
        before = ["ip link add %s type bond mode %s miimon 100 || true" % (name, link["bond"].mode)]
    elif link["bridge"]:
        before = ["ip link add %s type bridge || true" % name]
    for member in list_members(link):
        # A member of a bond must be down when it joins. In two steps, a hotplug event could set it up between them.
        before += ["ip link set %s %smaster %s" % (member, "down " if link["bond"] else "", name), "ip link set %s up" % member]
    after = ["ip link set %s mtu %d" % (name, link["mtu"])] if link["mtu"] else []
    routes = [(route.to, route.via) for route in link["routes"]]

    # The first stanza of its family has the gateway. One for DHCP would ignore it.
    family = "inet6" if is_v6(link["gateway"] or "") else "inet"
    gateway_at = ([at for at, head in enumerate(heads) if head[0] == family] + [None])[0]
    if link["gateway"] and (link["dhcp"] or link["addresses"]) and (gateway_at == None or heads[gateway_at][1] != "static"):
        routes, gateway_at = [("default", link["gateway"])] + routes, None
    return link | {
        "heads": heads,
        "gateway_at": gateway_at,
        "routes": ["ip route replace %s via %s%s" % (to, via, format_way(link, via)) for to, via in routes],
        "before": before,
        "after": after,
        "made": link["kind"] != "ethernet",
    }

def format_way(link, router):
    if router in link["distant"]:
        return " dev %s onlink" % link["name"]
    return " dev " + link["name"] if router.lower().startswith("fe80:") else ""
