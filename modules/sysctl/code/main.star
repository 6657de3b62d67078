def resources(config):
    return [sysctl(name, value = value) for name, value in config.parameters.items()]
