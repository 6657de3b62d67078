def resources(config):
    states = [state(name, config.units[name]) for name in config.units]
    disabled = [name for name, wanted in config.units.items() if wanted == "disabled"]
    if not disabled or config.suil.family == "alpine":
        return states

    # A socket or timer that the data names is meant, also as `enabled`.
    return states + [in_force(
        "units that start disabled services",
        read = render("triggers.sh.j2", disabled = disabled, named = list(config.units)),
        help = "make the service `masked`, or list the other unit as `disabled`. List a socket or timer as `enabled` if it should start the service",
        needs = states,
    )]

def state(name, wanted):
    if wanted == "masked":
        return service(name, masked = True, running = False)
    return service(name, masked = False, enabled = wanted == "enabled", running = wanted == "enabled")
