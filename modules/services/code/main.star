load("@stock//packages/code/script.star", "assign")

def resources(config):
    states = [state(name, config.units[name]) for name in config.units]
    return states if config.suil.family == "alpine" else states + [triggers(config, states), ended_daemons(config)]

def list_units(config, wanted):
    return [name for name in config.units if config.units[name] == wanted]

# A socket or timer that the data names is meant, also as `enabled`.
def triggers(config, states):
    disabled = list_units(config, "disabled")
    return in_force(
        "units that start disabled services",
        read = render("triggers.sh.j2", disabled = disabled, named = list(config.units)),
        help = "make the service `masked`, or list the other unit as `disabled`. List a socket or timer as `enabled` if it should start the service",
        needs = states,
    ) if disabled else None

# For systemd, the service of an init script stays active after its daemon has ended.
def ended_daemons(config):
    names = [name.removesuffix(".service") for name in list_units(config, "enabled")]
    library = assign(names = " ".join(names)) + render("list-ended.sh")
    return in_force(
        "daemons of init scripts",
        read = library + 'for name in $(list_ended); do echo "$name has ended"; done',
        repair = library + 'for name in $(list_ended); do systemctl restart -- "$name"; done',
        undo = "true",
    ) if names else None

def state(name, wanted):
    if wanted == "masked":
        return service(name, masked = True, running = False)
    return service(name, masked = False, enabled = wanted == "enabled", running = wanted == "enabled")
