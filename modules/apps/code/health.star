# How to tell that an application answers.

# Ends the wait if the program has exited. `kill` fails while its process still belongs to root, and `hidepid` can
# hide it in /proc.
EXIT_TEST = " kill -0 $$MAINPID 2>/dev/null || test -e /proc/$$MAINPID/status || exit;"

ADDRESS_OPTIONS = ["b", "bind", "host", "listen", "addr", "address", "listen_addr", "listen_address"]

# The script with which a unit waits for the application, or None. Only its own service knows its process.
def build_start_test(config, item, is_own_service = True):
    exit_test = EXIT_TEST if is_own_service else ""
    if not item.health and item.start_timeout:
        return 'until ss -Hltn "sport = :%d" | grep -q .; do sleep 1;%s done' % (item.ports[0], exit_test)
    if not item.health:
        return None

    has_proxy = any([name.lower().endswith("_proxy") for name in list(item.environment) + list(item.secrets)])
    options = "-fsg" if any([char in item.health for char in "[]{}".elems()]) else "-fs"
    options += " --noproxy localhost,127.0.0.1,::1" if has_proxy else ""
    if asks_own_port(item):
        options += ' --connect-to "::$$(%s)"' % format_address_search(item).replace("$", "$$")
    request = "curl %s -o /dev/null %s" % (options, quote.unit(format_health_url(config, item)))

    # systemd's socket accepts the request even after the program has exited, so each attempt needs a limit.
    if item.socket:
        return "n=1; until %s -m $$n; do n=$$((n + 1)); sleep 0.2;%s done" % (request, exit_test)
    return "until %s; do sleep 1;%s done" % (request, exit_test)

# True if `health` is a path on a port that the program opens itself.
def asks_own_port(item):
    return (item.health or "").startswith("/") and not item.socket

# A command that prints the address on which the application's user listens, and a colon. The program may have read that
# address from a file. For a socket on all addresses it may print nothing, and the address of the URL is asked.
def format_address_search(item):
    sockets = 'ss -Hltne "sport = :%d" | grep -w "uid:$(id -u %s)"' % (item.ports[0], item.user or item.name)
    return sockets + ' | tr -s " " | cut -d " " -f 4 | grep -om 1 "^[][0-9a-f.:]*:"'

def format_health_url(config, item):
    # In an address, these codes mean the same as the characters, which sh would replace.
    url = item.health.replace("$", "%24").replace("\\", "%5C").replace("`", "%60")
    if not url.startswith("/"):
        return url
    if item.socket:
        return "http://%s%s" % (item.socket.replace("0.0.0.0", "127.0.0.1").replace("[::]", "[::1]"), url)
    return "http://%s:%d%s" % (find_listening_address(config, item), item.ports[0], url)

# An application that the data binds to one of the node's addresses may accept no other host in a request.
def find_listening_address(config, item):
    lines = [item.run] + ["--%s=%s" % pair for pair in item.environment.items()]
    words = " ".join(lines).replace("=", " ").replace("tcp://", "").replace('"', "").replace("'", "").split()

    addresses = []
    for previous, word in zip([""] + words, words):
        address = word.removesuffix(":%d" % item.ports[0])
        is_option = previous.lower().lstrip("-").replace("-", "_") in ADDRESS_OPTIONS
        is_argument = address != word and not previous.startswith("-")
        if (is_option or is_argument) and address.count(".") == 3 and address.replace(".", "").isdigit():
            addresses.append(address)

    if not addresses or "0.0.0.0" in addresses or "127.0.0.1" in addresses:
        return "127.0.0.1"
    return addresses[0] if addresses[0] in (config.suil.addresses or []) else "127.0.0.1"
