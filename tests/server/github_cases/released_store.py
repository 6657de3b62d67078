#!/usr/bin/env python3
"""Opens the store of a released server, and applies the rest of its open pull request. Started by github_cases.rs.

    released_store.py open|record ARCHIVE [POSTGRESQL URL]

`record` writes the archive with the program in SUIL: a dump of the store, what GitHub knew, and what the server answered.
"""
import contextlib
import itertools
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import tarfile
import tempfile

import fake_github
import play
from loopback import ask

TABLES = ("pulls", "comments", "checks", "runs", "artifacts")
CASE = {"given": {"stacks": {"stacks/a": [], "stacks/b": ["stacks/a"]}, "config": {"apply": {"require_approvals": 1}},
                  "server": {"SUIL_PLAN_TEXT_RETENTION": "876000h"} | {"SUIL_STORE": url for url in sys.argv[3:]}}}
BEFORE = [
    {"do": "open", "pull": 42, "touch": ["stacks/a", "stacks/b"]},
    {"do": "review", "pull": 42, "by": "bert"},
    {"do": "comment", "pull": 42, "body": "suil apply stacks/a"},
    {"call": "POST /v1/keys", "body": {"name": "dashboard", "scopes": ["read"]}, "answer": 201, "save": {"key": "key"}},
    {"expect": {"locks": {"stacks/a": 42}}}]
AFTER = [
    {"do": "open", "pull": 43, "touch": ["stacks/a"]},
    {"do": "review", "pull": 43, "by": "bert"},
    {"do": "comment", "pull": 43, "body": "suil apply"},
    {"expect": {"replies": {"43": [["- lock: ", "#42"]]}}},
    {"do": "comment", "pull": 42, "body": "suil apply"},
    {"expect": {"checks": {"42": {"stackorder/apply": ["success", "2 stacks applied"]}}, "comment": {"42": {"has": ["applied"]}},
                "locks": {"stacks/a": 42, "stacks/b": 42}, "runs": [{"mode": "apply", "stacks": {"stacks/b": "applied"}}]}},
    {"do": "merge", "pull": 42},
    {"expect": {"locks": {}}}]


def read_answers(story, key):
    """What the server says of its runs, locks and plans, asked with a key that it has stored."""
    runs = ask("GET", story.server + "/v1/runs", key=key)[1]["runs"]
    paths = ["/v1/runs", "/v1/locks", "/v1/audit", *(f"/v1/runs/{run['id']}" for run in runs), f"/v1/runs/{runs[-1]['id']}/stacks/stacks%2Fb/plan"]
    return {path: ask("GET", story.server + path, key=key)[1] for path in paths}


def list_losses(old, new, path):
    """The values that are missing or different. Keys may be added."""
    if isinstance(old, dict) and isinstance(new, dict):
        return [loss for key, value in old.items() for loss in list_losses(value, new.get(key, KeyError), f"{path}.{key}")]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [loss for pair in zip(old, new) for loss in list_losses(*pair, f"{path}[]")]
    return [] if old == new else [f"{path}: {new!r} instead of {old!r}"]


def record(archive, url=None):
    # The first check of `aeb2717` has an empty address. GitHub refuses that, and the server would then do nothing else.
    check_fields = fake_github.Repositories.check_fields

    def accept_empty_address(request):
        request.body = {key: value for key, value in request.body.items() if value != ""}
        return check_fields(request)
    fake_github.Repositories.check_fields = accept_empty_address
    story, folder = play.Play(CASE), tempfile.mkdtemp()
    wrong = [fault for step in BEFORE for fault in story.step(step)]
    answers, repo = read_answers(story, story.saved["key"]), story.world.repo("acme/infra")
    story.process.stop()
    with open(folder + "/store.sql", "w") as file:
        if url:
            subprocess.run(["pg_dump", "--no-owner", url], stdout=file, check=True)
        else:
            with contextlib.closing(sqlite3.connect(story.folder + "/server.db")) as store:
                marks = [f"PRAGMA {name} = {store.execute(f'PRAGMA {name}').fetchone()[0]};" for name in ("application_id", "user_version")]
                print(*marks, *store.iterdump(), sep="\n", file=file)
    with open(folder + "/github.json", "w") as file:
        tables = {name: list(getattr(repo, name).items()) for name in TABLES}
        json.dump(tables | {"activity": repo.activity, "key": story.saved["key"], "answers": answers}, file, indent=1, default=bytes.decode)
    repo.git("bundle", "create", folder + "/repository.bundle", "--all")
    shutil.move(shutil.make_archive(tempfile.mkdtemp() + "/store", "gztar", folder), archive)
    return wrong


def open_store(archive, url=None):
    folder = tempfile.mkdtemp()
    with tarfile.open(archive) as files:
        files.extractall(folder)
    with open(folder + "/github.json") as file:
        known = json.load(file)

    class Restored(play.Play):
        def start_server(self, **more):
            repo, self.world.next = self.world.repo("acme/infra"), itertools.count(5001).__next__
            repo.git("fetch", "-q", folder + "/repository.bundle", "+refs/*:refs/*")
            for name in TABLES:
                getattr(repo, name).update(known[name])
            repo.issues, repo.activity = dict(repo.pulls), known["activity"]
            if url:
                subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-f", folder + "/store.sql", url], stdout=subprocess.DEVNULL, check=True)
            else:
                with open(folder + "/store.sql") as file, contextlib.closing(sqlite3.connect(self.folder + "/server.db")) as store:
                    store.executescript(file.read())
            return super().start_server(**more)
    story = Restored(CASE)
    story.settle()
    return list_losses(known["answers"], read_answers(story, known["key"]), "") + [fault for step in AFTER for fault in story.step(step)]


if __name__ == "__main__":
    play.run_test(lambda: {"open": open_store, "record": record}[sys.argv[1]](*sys.argv[2:]))
