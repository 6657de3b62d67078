load("@stock//sysctl/code/ufw.star", "values_of_ufw")

def resources(config):
    return [sysctl(name, value = value) for name, value in config.parameters.items()] + [values_of_ufw(config, "sysctl", config.parameters)]
