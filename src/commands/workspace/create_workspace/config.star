# The settings of this module. Any other key is an error, which names its file and line.
Config = schema(
    folder = t.path(doc = "the folder that this module looks after"),
    words = t.string(default = "Hello", doc = "how to greet"),
    names = t.list(t.string(), default = [], doc = "whom to greet"),
)
