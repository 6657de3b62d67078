# systemd ends a line at some control characters, and ignores a setting with others.
REFUSED = r"\x00-\x08\x0b-\x1f\x7f\p{Noncharacter_Code_Point}"

NAME = "[a-z][a-z0-9_-]*"
ONE_LINE = "[^\\n%s]+" % REFUSED
MEMORY = "[1-9][0-9]{0,6}[Tt]|[1-9][0-9]{0,9}[KMGkmg]"
DURATION = "[1-9][0-9]{0,4}(s|m|h)"

Worker = t.object(
    name = t.string(pattern = NAME, max = 31, doc = "name of the worker; its service is `APPLICATION-NAME`"),
    run = t.string(pattern = ONE_LINE, doc = "shell command that starts the worker"),
    stop_timeout = t.string(optional = True, pattern = DURATION,
        doc = "time to finish its job after SIGTERM, before it is killed; default: 90s"),
    memory = t.string(optional = True, pattern = MEMORY, doc = "memory limit of this worker"),
)

Job = t.object(
    name = t.string(pattern = NAME, max = 31, doc = "name of the job; its timer is `APPLICATION-NAME`"),
    run = t.string(pattern = ONE_LINE, doc = "shell command of the job"),
    on_calendar = t.string(optional = True, pattern = ONE_LINE, doc = "when to run, such as `daily` or `Mon 03:00`"),
    every = t.string(optional = True, pattern = ONE_LINE, doc = "the interval between two runs, such as `10min`"),
    node = t.string(optional = True, pattern = ONE_LINE,
        doc = "the node that runs it, or `all`; default: the first node of the role, by name"),
)

Config = schema(
    items = t.list(
        t.object(
            name = t.string(pattern = NAME, max = 31,
                doc = "name of the application, its service and its folder in /opt"),
            url = t.string(optional = True, pattern = "https?://.*",
                doc = "URL of the release: an archive or a single executable"),
            sha256 = t.string(optional = True, doc = "SHA-256 checksum of the download; required with `url`"),
            source = t.string(optional = True, pattern = ONE_LINE,
                doc = "file, folder or archive in the workspace's `files/` to deploy instead of downloading `url`"),
            strip = t.int(min = 0, default = 0,
                doc = "number of leading folders to strip from the paths in the archive"),
            repo = t.string(optional = True, doc = "git repository to check out instead of downloading `url`"),
            revision = t.string(default = "HEAD", doc = "branch, tag or commit of `repo`"),
            key = t.secret(optional = True, doc = "private deploy key, for a `repo` that is read over SSH"),
            host_key = t.string(optional = True, pattern = "[a-z0-9@.-]+ AAAA[A-Za-z0-9+/=]+",
                doc = "public key of the git server, such as `ssh-ed25519 AAAA…`, which the node will trust"),
            shared = t.list(t.string(pattern = "[A-Za-z0-9_.@+-]+(/[A-Za-z0-9_.@+-]+)*"), default = [], unique = True,
                doc = "folders of the release that outlive it, such as `uploads`; they are kept in `/var/lib/NAME`"),
            build = t.string(optional = True, doc = "shell command that builds a new release"),
            migrate = t.string(optional = True, doc = "shell command that migrates the data after the build"),
            migration_paths = t.list(t.string(pattern = ONE_LINE), default = [],
                doc = "files and folders of the release; `migrate` runs only if one of them has changed"),
            backward_compatible = t.bool(default = False,
                doc = "the old code works after every migration, so suil may restore it"),
            timeout = t.string(optional = True, doc = "time limit of `build`, and of `migrate`; default: 30m"),
            run = t.string(pattern = ONE_LINE,
                doc = "shell command that starts the application; it runs in the folder of the release"),
            user = t.string(optional = True, pattern = "[a-z_][a-z0-9_-]*",
                doc = "user that runs the application; default: a system user with its name"),
            environment = t.map(t.string(pattern = "[^%s]*" % REFUSED),
                keys = t.string(pattern = "[A-Za-z_][A-Za-z0-9_]*"), default = {}, doc = "environment variables"),
            secrets = t.map(t.secret(), keys = t.string(pattern = "[A-Za-z_][A-Za-z0-9_]*"), default = {},
                doc = "secret environment variables; only root can read their file"),
            ports = t.list(t.port(), default = [],
                doc = "ports that the application listens on; a port below 1024 works only if it is listed here"),
            memory = t.string(optional = True, pattern = MEMORY, doc = "memory limit, such as 512M"),
            health = t.string(
                optional = True,
                pattern = "/[^\\s'\"%s]*|https?://[^\\s'\"%s]+" % (REFUSED, REFUSED),
                doc = "URL, or path on the first of `ports`, that must answer after a start",
            ),
            start_timeout = t.string(optional = True, pattern = DURATION,
                doc = "time until `health` or the first of `ports` must answer; default: 60s"),
            stop_timeout = t.string(optional = True, pattern = DURATION,
                doc = "time to finish its requests after SIGTERM, before it is killed; default: 90s"),
            socket = t.string(optional = True, pattern = "([0-9.]{7,15}|\\[[0-9a-fA-F:]+\\]):[0-9]{1,5}",
                doc = "ADDRESS:PORT on which systemd listens for the application, also while that restarts"),
            workers = t.list(Worker, default = [], doc = "further processes that run all the time"),
            jobs = t.list(Job, default = [], doc = "commands that run on a schedule"),
            readers = t.list(t.string(pattern = "[a-z_][a-z0-9_-]*"), optional = True,
                doc = "users besides the web server who may read its files, or `all`"),
        ),
        default = [],
        doc = "applications",
    ),
)
