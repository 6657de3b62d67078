# The resources that a node must have. suil compares them with the node and changes only the differences.
def resources(config):
    return [
        directory(config.folder, mode = "0755"),
        file(config.folder + "/greeting.txt", content = render("greeting.txt.j2", config)),
    ]
