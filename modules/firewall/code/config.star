SOURCES = t.one_or_list(t.string(pattern = "any|[0-9a-fA-F.:]+(/[0-9]{1,3})?"), default = "any",
    doc = "addresses or networks that may connect, or any; an empty list admits nobody")

Config = schema(
    incoming = t.enum("drop", "accept", default = "drop", doc = "what happens to connections that no rule allows"),
    forward = t.enum("leave", "drop", default = "leave",
        doc = "`leave` lets other software, such as Docker, decide what is forwarded; `drop` forwards only what " +
              "`forwarding` and `redirect` list"),
    allow = t.list(
        t.object(
            port = t.string(pattern = "[0-9]{1,5}(-[0-9]{1,5})?", doc = "a port, or a range such as 8000-8010"),
            protocol = t.enum("tcp", "udp", default = "tcp", doc = "protocol of the port"),
            **{"from": SOURCES}
        ),
        default = [],
        doc = "ports to open, including ports that containers publish; " +
              "the SSH port is open to all unless it has a rule with `from`",
    ),
    forwarding = t.list(
        t.object(
            to = t.cidr(optional = True, doc = "network that these hosts may reach; default: any other network"),
            masquerade = t.bool(default = False, doc = "replace the source address with the node's address (NAT)"),
            **{"from": t.one_or_list(t.network(), doc = "network whose hosts use the node as their router")}
        ),
        default = [],
        doc = "networks that the node routes for",
    ),
    redirect = t.list(
        t.object(
            port = t.port(doc = "port of the node"),
            protocol = t.enum("tcp", "udp", default = "tcp", doc = "protocol of the port"),
            to = t.ip(doc = "destination host; its replies must be routed through the node"),
            to_port = t.port(optional = True, doc = "destination port; default: the same as `port`"),
            **{"from": SOURCES}
        ),
        default = [],
        doc = "ports of the node to pass on to other hosts",
    ),
    ping = t.bool(default = True, doc = "answer pings"),
    log = t.bool(default = False, doc = "log dropped packets, at most 5 lines a minute"),
    extra = t.string(default = "",
        doc = "lines of nftables rules to add to the `input` chain. Use `iifname` instead of `iif`: with `iif`, " +
              "the whole firewall fails to load if that interface is missing at boot"),
)
