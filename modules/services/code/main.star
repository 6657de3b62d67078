def resources(config):
    states = [state(name, config.units[name]) for name in config.units]
    disabled = [name for name, wanted in config.units.items() if wanted == "disabled"]
    if not disabled or config.suil.family == "alpine":
        return states
    stopped = [name for name, wanted in config.units.items() if wanted != "enabled"]
    return states + [in_force(
        "units that start disabled services",
        read = render("triggers.sh.j2", disabled = disabled, stopped = stopped),
        warning = "a disabled service can start again",
        help = "disable these units, too",
    )]

def state(name, wanted):
    if wanted == "masked":
        return service(name, masked = True, running = False)
    return service(name, masked = False, enabled = wanted == "enabled", running = wanted == "enabled")
