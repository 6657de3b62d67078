#!/usr/bin/env python3
"""Measures a GitHub server under load, on loopback. Started by `.ci/long load`.

    load.py 'COMMAND THAT STARTS THE SERVER' [WEBHOOKS] [STACKS]

1. Webhooks at 200 a second: all are stored, none is handled twice.
2. A pull request that affects all stacks: requests to GitHub, seconds, and the memory of the server.
"""
import concurrent.futures
import hashlib
import hmac
import http.client
import json
import os
import sqlite3
import statistics
import sys
import threading
import time

import play

RATE, SENDERS = 200, 4
TIMES = {"SUIL_TIME_RECONCILE": "500ms", "SUIL_TIME_REDELIVER": "500ms"}


def memory(pid):
    with open(f"/proc/{pid}/status") as file:
        return next(int(line.split()[1]) // 1024 for line in file if line.startswith("VmHWM"))


def send(story, numbers, times, wrong):
    host, secret = story.server.removeprefix("http://"), story.world.app["webhook_secret"].encode()
    repo = next(iter(story.world.repos.values())).json()
    connection, begun = http.client.HTTPConnection(host), time.time()
    for at, number in enumerate(numbers):
        # On purpose: the webhooks are sent at a fixed rate.
        time.sleep(max(0, begun + at * SENDERS / RATE - time.time()))
        comment = {"id": number, "body": "fine by me", "user": {"login": "anna", "type": "User"}}
        issue = {"number": number, "pull_request": {}}
        body = json.dumps({"action": "created", "installation": {"id": 1}, "repository": repo, "issue": issue, "comment": comment}).encode()
        headers = {"Content-Type": "application/json", "X-GitHub-Event": "issue_comment", "X-GitHub-Delivery": f"load-{number}",
                   "X-Hub-Signature-256": "sha256=" + hmac.new(secret, body, hashlib.sha256).hexdigest()}
        for _ in range(2 if number % 10 == 0 else 1):  # every tenth arrives twice
            start = time.perf_counter()
            connection.request("POST", "/webhooks/github", body, headers)
            answer = connection.getresponse()
            answer.read()
            times.append(time.perf_counter() - start)
            if answer.status != 202:
                wrong.append(f"webhook {number}: {answer.status}")


def webhooks(start, count):
    story = play.Play({"given": {"stacks": {"stacks/a": []}, "server": TIMES}}, start)
    story.step({"do": "open", "pull": 1, "files": {"README.md": "x"}})
    times, wrong, begun = [], [], time.time()
    threads = [threading.Thread(target=send, args=(story, range(2 + n, 2 + count, SENDERS), times, wrong)) for n in range(SENDERS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    sent = time.time() - begun
    story.settle()
    path = os.environ["LOAD_STORE"]
    base = sqlite3.connect(path)
    states = dict(base.execute("SELECT state || ' ' || tries, COUNT(*) FROM server_work WHERE id LIKE 'load-%' GROUP BY 1"))
    wrong += [] if states == {"done 0": count} else [f"stored: {states}"]
    print(f"{count} webhooks in {sent:.0f} s, handled after {time.time() - begun:.0f} s, {memory(story.process.pid)} MiB; "
          f"answers after {statistics.median(times) * 1e3:.1f} ms (median), {max(times) * 1e3:.0f} ms (longest)")
    story.process.stop()
    return wrong


def many_stacks(start, count):
    stacks = {f"stacks/s{number:04}": [] for number in range(count)}
    story = play.Play({"given": {"stacks": stacks, "server": TIMES}}, start)
    # Jobs that do nothing, and whose results come from here: a thousand real ones would measure this machine.
    story.world.runner = lambda job, _: int(not story.world.hold_job(job))
    begun, seen = time.time(), len(story.world.log)
    story.do("open", pull=42, files={f"{key}/more.tf": "# more\n" for key in stacks})
    story.world.wait_for("all jobs have begun", lambda: sum(job["held"] for job in story.world.jobs.values()) == count)
    planned, jobs = time.time() - begun, list(story.world.jobs.values())
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        answers = list(pool.map(lambda job: report(story, job), jobs))
    story.do("finish", repo=None)
    told = time.time() - begun
    story.settle()
    calls = [one for one in story.world.log[seen:] if not one["path"].startswith("/_")]
    print(f"{count} affected stacks: jobs begun after {planned:.0f} s, results sent after {told:.0f} s, all written after {time.time() - begun:.0f} s; "
          f"{len(calls)} requests to GitHub, of them {sum(one['method'] != 'GET' for one in calls)} writes; {memory(story.process.pid)} MiB")
    state = story.judge({"checks": {"42": {"stackorder/plan": ["success", f"{count} stacks planned"]}}})
    return state + [f"{status} results were answered with {answers.count(status)}" for status in set(answers) - {200}]


def report(story, job):
    """Sends the result of a job, as its runner would."""
    token = play.ask("GET", f"{story.fake}/_oidc/token?job={job['id']}&audience={story.server}", key=job["secret"])[1]["value"]
    run, key = job["run"]["inputs"]["run_id"], job["key"].replace("/", "%2F")
    text = "  + resource \"null_resource\" \"a\" {}\n" * 50
    return play.ask("POST", f"{story.server}/v1/runs/{run}/stacks/{key}/result",
                    {"mode": "plan", "status": "success", "has_changes": True, "summary": {"adds": 1}, "plan_text": text}, token)[0]


def main():
    start, count, stacks = (sys.argv[1:] + ["10000", "1000"][len(sys.argv) - 2:])[:3]
    return webhooks(start, int(count)) + many_stacks(start, int(stacks))


if __name__ == "__main__":
    play.run_test(main)
