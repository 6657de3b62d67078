# Reads the blocks `location` in the lines that the data adds to a site.

def guard_locations(extra):
    return guard_scripts(guard_hidden_files(extra))

# Refuses hidden files in each location with a folder of its own, which the rules of the server do not know.
def guard_hidden_files(extra):
    parts = extra.split("{")
    guarded = parts[:1]
    for before, body in zip(parts, parts[1:]):
        is_location = list_directives(before)[-1:] == ["location"]
        own = list_directives(body.split("}")[0])
        guarded.append(NO_HIDDEN_FILES + body if is_location and ("alias" in own or "root" in own) else body)
    return "{".join(guarded)

# Refuses the text of scripts in each location that serves files. The guard comes last, after the location's rewrites.
def guard_scripts(extra):
    guarded, blocks, statement, closer = "", [], "", ""
    for c in extra.elems():
        if closer or c in "\"'#":
            closer = "" if c == closer and not guarded.endswith("\\") else closer or {"#": "\n"}.get(c, c)
        elif c == "{" and guarded.endswith("$"):
            closer = "}"
        elif c == "{":
            blocks.append({"is_location": statement.split()[:1] == ["location"], "names": []})
            statement = ""
        elif c == ";" and blocks:
            blocks[-1]["names"].extend(statement.split()[:1])
            statement = ""
        elif c == "}" and blocks:
            block = blocks.pop()
            if block["is_location"] and not has_handler(block["names"]) and "return" not in block["names"]:
                guarded += NO_SOURCE + " " if guarded.endswith(" ") else "    " + NO_SOURCE + "\n"
            elif not block["is_location"] and blocks:
                blocks[-1]["names"].extend([name for name in block["names"] if name.endswith("_pass")])
        else:
            statement = "" if c == ";" else statement + c
        guarded += c
    return guarded

# True if one of these directives passes requests on. An included file may do that.
def has_handler(names):
    return bool([name for name in names if name.endswith("_pass") or name == "include"])

# nginx.conf defines the variable. A script that is no file goes on to `try_files`, which may lead to a proxy.
NO_SOURCE = "if (-f $suil_source) { return 404; }"

NO_HIDDEN_FILES = ' if ($uri ~ "/\\.(?!well-known/)") { return 404; }'

ANSWERS = ["return", "rewrite", "include", "alias"]

def list_directives(text):
    return [words[0] for words in list_statements(text)]

# The directives outside all blocks.
def list_outer_directives(text):
    return [words[0] for words in list_outer_statements(text)]

def list_outer_statements(text):
    outer, depth = "", 0
    for c in without_comments(text).elems():
        outer += c if depth == 0 or c == "}" and depth == 1 else ""
        depth += {"{": 1, "}": -1}.get(c, 0)
    return list_statements(outer)

# The words of each statement.
def list_statements(text):
    return [part.split() for part in without_comments(text).replace("}", ";").split(";") if part.strip()]

def without_comments(text):
    return " ".join([line.split("#")[0] for line in text.split("\n")])

# The outer locations that limit access, and that lose against the location for PHP. nginx prefers a regular expression
# to a prefix, and the first regular expression to later ones. Each is a list: its head, and then its limits.
def list_bypassed_locations(extra):
    found = []
    for words, body in list_outer_blocks(extra):
        statements = list_statements(body.replace("{", ";"))
        names = [inner[0] for inner in statements]
        limits = [" ".join(inner) for inner in statements if limits_access(inner)]

        is_prefix = words[1:2] not in [["~"], ["~*"]]
        has_own_scripts = [inner for inner in statements if inner[0] == "location" and "php" in inner[-1]]
        # No script of the site lies behind such a location.
        is_elsewhere = [name for name in names if name.endswith("_pass") or name in ["alias", "root", "stub_status"]]
        is_folder_of_scripts = "fastcgi_pass" in names and words[-1].endswith("/")
        is_harmless = is_prefix and (has_own_scripts or is_elsewhere and not is_folder_of_scripts)
        if words[:1] == ["location"] and may_match_script(words[1:]) and limits and not is_harmless:
            found.append([" ".join(words)] + limits)
    return found

# The `try_files` that find a script in a location without a handler. nginx sends that file without a further test.
def list_sent_scripts(extra):
    found = []
    for text in [extra] + [body for _, body in list_outer_blocks(extra)]:
        statements = list_outer_statements(text)
        tried = [words for words in statements if words[0] == "try_files" and ".php" in " ".join(words[:-1])]
        found += [[" ".join(words)] for words in tried if not has_handler([inner[0] for inner in statements])]
    return found

# The outer locations that win against the location for PHP, admit some clients, and have no way to run a script. nginx
# answers 404.
def list_locations_without_php(extra):
    found = []
    for words, body in list_outer_blocks(extra):
        statements = list_statements(body.replace("{", ";"))
        names = [inner[0] for inner in statements]
        is_script = words[:2] == ["location", "="] and words[-1].endswith(".php")
        is_guarded_folder = words[:2] == ["location", "^~"] and [inner for inner in statements if limits_access(inner)]
        is_closed = "internal" in names or (["deny", "all"] in statements and "allow" not in names)
        has_answer = [name for name in names if name.endswith("_pass") or name in ANSWERS]
        if (is_script or is_guarded_folder) and not is_closed and not has_answer:
            found.append(" ".join(words))
    return found

# The words before each outer block, and its text.
def list_outer_blocks(extra):
    blocks, depth, text = [], 0, ""
    for c in without_comments(extra).elems():
        depth += {"{": 1, "}": -1}.get(c, 0)
        text += c
        if depth == 0 and c in "};":
            head, _, body = text.partition("{")
            blocks += [(head.split(), body)] if body else []
            text = ""
    return blocks

def may_match_script(words):
    path = "".join(words[-1:]).strip("\"'")
    if len(words) == 2 and words[0] in ["~", "~*"]:
        is_open = not path.endswith("$") or path.endswith(".*$") or path.endswith(".+$")
        return "php" in path or (is_open and "\\." not in path)
    return len(words) == 1 and path.startswith("/") and ("php" in path or "." not in path)

def limits_access(words):
    if words[0] == "return":
        return "".join(words[1:2]).startswith("4")
    return words[0] in ["deny", "auth_basic", "auth_request", "internal"] and words[1:] != ["off"]
