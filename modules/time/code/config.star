Config = schema(
    zone = t.string(default = "Etc/UTC", doc = "time zone, as under /usr/share/zoneinfo"),
    client = t.enum("chrony", "timesyncd", "none", optional = True, doc = "time client; `none` leaves the clock alone; default: timesyncd on Debian, chrony elsewhere. A container gets none, unless this is `chrony`"),
    servers = t.list(t.host(), default = [], doc = "time servers, by name or address; default: those of the distribution"),
)
