def resources(config):
    page = file(config.folder + "/status.txt", content = render("status.txt.j2", config))
    token = file(config.folder + "/token", content = config.token + "\n", mode = "0600", diff = False)

    # Runs only after a change of the page.
    sums = command(
        "checksum of the status page",
        run = 'keep_for_undo "$PWD/SHA256SUMS"; sha256sum status.txt >SHA256SUMS',
        undo = "true",
        cwd = config.folder,
        triggered_by = [page],
    )
    return [directory(config.folder), page, token, sums]
