Config = schema(
    zone = t.string(default = "Etc/UTC", doc = "time zone, as under /usr/share/zoneinfo"),
    client = t.enum("chrony", "timesyncd", "any", "none", optional = True, doc = "time client; `none` leaves the clock alone; `any`, the default except on Debian 12, keeps the one that the node has. With `servers`, or without any client: timesyncd on Debian, Arch and Ubuntu before 26.04, chrony elsewhere. A container gets none, unless this is `chrony`"),
    servers = t.list(t.host(), default = [], doc = "time servers, by name or address; default: those that the node has"),
)
