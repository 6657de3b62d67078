# Fetches and builds a release, and points the symlink `current` to it.

ARCHIVES = (".tar", ".tar.gz", ".tgz", ".tar.xz", ".txz", ".tar.bz2", ".tbz2", ".tar.zst", ".zip")

def list_tools(config, items):
    tools = ["git" for item in items if item.repo] + ["curl" for item in items if item.url or item.health]
    urls = [item.url.split("?")[0] for item in items if item.url]
    urls += [item.source if item.source.endswith(ARCHIVES) else ".tar" for item in items if item.source]
    return tools + [name for url in urls for name in list_unpackers(url, config.suil.family)]

# The packages that unpack a release. Debian always has tar.
def list_unpackers(url, family):
    if url.endswith(".zip"):
        return ["unzip"]
    xz = "xz-utils" if family == "debian" else "xz"
    endings = {xz: (".xz", ".txz"), "bzip2": (".bz2", ".tbz2"), "zstd": ".zst"}
    tools = [name for name in endings if url.endswith(endings[name])]
    return ([] if family == "debian" else ["tar"]) + tools if url.endswith(ARCHIVES) else []

# True if the application runs in a copy of what was fetched.
def is_built(item):
    return bool(item.build or item.migrate or item.shared)

# `triggers` are the resources whose change means new code.
def install_release(item, account, folders):
    folder = "/opt/" + item.name
    trust = [trust_git_server(item)] if item.host_key else []
    fetched, content = fetch_release(item, folder)
    if not is_built(item):
        current = link(folder + "/current", target = fetched, needs = content)
        triggers = content + [current]
        return struct(resources = trust + triggers, link = current, triggers = triggers, name = fetched)

    build = build_release(item, folder, fetched, [account] + content + folders.data)
    current = link(folder + "/current", release = folder)
    return struct(resources = trust + content + [build, current], link = current, triggers = [current], name = None)

# Only releases that suil made are removed. A release with added or changed files, or with a mount point, stays.
def remove_old_releases(item, release):
    return old_releases("/opt/" + item.name, current = release.name, repo = item.repo, needs = [release.link])

def build_release(item, folder, fetched, needs):
    data_folder = "/var/lib/" + item.name
    return release(
        folder,
        source = folder + "/" + fetched,
        version = item.revision if item.repo else fetched,
        links = {path: data_folder + "/" + path for path in item.shared} or None,
        build = item.build,
        migrate = item.migrate,
        migration_paths = item.migration_paths or None,
        backward_compatible = item.backward_compatible or None,
        user = item.user or item.name,
        environment = {"STATE_DIRECTORY": data_folder} | item.environment | item.secrets,
        timeout = item.timeout,
        needs = needs,
    )

# Returns the name of the folder of a release, and the resources in it.
def fetch_release(item, folder):
    if item.repo:
        name = "source" if is_built(item) else item.revision.replace("/", "-")
        return name, [checkout(folder + "/" + name, repo = item.repo, revision = item.revision, key = item.key)]

    if item.source:
        is_archive = item.source.endswith(ARCHIVES)
        name, files = source_release(folder, source = item.source, is_archive = is_archive, strip = item.strip)
        return name, [files]

    name = item.sha256[:12].lower()
    path = folder + "/" + name
    if item.url.split("?")[0].endswith(ARCHIVES):
        return name, [archive(path, url = item.url, sha256 = item.sha256, strip = item.strip)]
    program = download(path + "/" + item.name, url = item.url, sha256 = item.sha256, mode = "0755")
    return name, [directory(path), program]

def trust_git_server(item):
    entry = "%s %s" % (find_ssh_server(item.repo), item.host_key)
    return line("/etc/ssh/ssh_known_hosts", line = entry, create = True)

# The server of a repository as known_hosts has it, or None if git does not use ssh for it.
def find_ssh_server(repo):
    scheme, is_url, rest = repo.partition("://")
    if not is_url:
        return repo.split(":")[0].split("@")[-1] if ":" in repo.split("/")[0] else None
    if "ssh" not in scheme:
        return None

    server = rest.split("/")[0].split("@")[-1].removesuffix(":22")
    host, _, port = server.rpartition(":")
    return "[%s]:%s" % (host.strip("[]"), port) if port.isdigit() else server.strip("[]")
