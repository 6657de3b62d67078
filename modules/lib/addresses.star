# Rules for the modules whose service listens on addresses of the data.

def is_fixed_address(address):
    host = address.removeprefix("-").strip("[]")
    return host not in ["", "*", "::*", "0.0.0.0", "::", "::1", "localhost"] and not host.startswith("127.")

# At boot, the service would start before the node has such an address. It would then fail, or run without it.
def wait_for_addresses(service_name, addresses, needs = []):
    return unit(
        service_name + ".service.d/suil-network.conf",
        content = "# Written by suil.\n[Unit]\nWants=network-online.target\nAfter=network-online.target\n",
        needs = needs,
    ) if [address for address in addresses if is_fixed_address(address)] else None

# The default of `listen` is localhost, and would shut out the clients of a server that was set up by hand.
# `own_file` is the path that the first run writes.
def keep_addresses(module, service_name, own_file, blocks):
    return in_force(
        "addresses of %s before suil" % service_name,
        read = script("@stock//lib/scripts/list-addresses.sh", own = own_file, unit = service_name),
        blocks = blocks,
        help = "without `%s.listen`, the service would stop listening on these addresses. " % module +
               "List the addresses that clients need, or just 127.0.0.1",
    ) if not is_given("listen") else None

# The value of `given_settings` for a service whose addresses come from `listen`.
def list_given_ports():
    return ["ports"] if is_given("listen") else []
