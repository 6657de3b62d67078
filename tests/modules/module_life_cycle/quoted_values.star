OUT = "/srv/q/out"

def resources(config):
    def lines(form, format, refused = ""):
        texts = [pair for pair in enumerate(config.all) if not [c for c in refused.elems() if c in pair[1]]]
        return "".join([format(text).join([part.replace("@", str(at)) for part in form.split("VALUE")]) + "\n" for at, text in texts])

    service = "[Service]\nType=oneshot\nEnvironmentFile=/srv/q/environment\n"
    service += "".join(["Environment=%s\n" % quote.unit("unit_%d=%s" % pair) for pair in enumerate(config.all)])
    service += lines("ExecStart=/bin/sh /srv/q/save unit_command-@ VALUE", quote.unit_command) + "ExecStart=/bin/sh /srv/q/save-environment\n"
    files = {
        "save": 'printf %%s "$2" >%s/"$1"\n' % OUT,
        "save-environment": "".join(['sh /srv/q/save %s-%d "${%s_%d?}"\n' % (kind, at, kind, at) for kind in ["unit", "environment"] for at in range(len(config.all))]),
        "shell": lines("sh /srv/q/save shell-@ VALUE", quote.shell),
        "environment": lines("environment_@=VALUE", quote.environment),
        "php.ini": lines("v@ = VALUE", quote.php),
        "my.cnf": lines("[g@]\nv = VALUE", quote.mariadb),
        "postgresql.conf": lines("x.v@ = VALUE", quote.postgresql),
        "redis.conf": lines("masteruser VALUE", quote.redis),
    }
    return [file("/srv/q/" + name, content = content) for name, content in files.items()] + [
        unit("texts.service", content = service),
        file("/etc/nginx/conf.d/texts.conf", content = "server {\nlisten 8080;\n%s}\n" % lines("location = /@ { return 200 VALUE; }", quote.nginx, "$")),
        file("/etc/cron.d/texts", content = lines("* * * * * root sh /srv/q/save cron-@ VALUE", quote.cron, "\n\r")),
    ]
