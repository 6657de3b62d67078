"""A job of GitHub Actions that runs no Terraform: it reports what its story says."""
import hashlib
import json
import re

from loopback import ask, send


def slug(key):
    return re.sub("[/:]", "-", key) + "-" + hashlib.sha256(key.encode()).hexdigest()[:8]


def report_outcome(job, env, server, outcome):
    """Tells the server what became of this stack, and returns the exit code. `outcome` is given.jobs[KEY][MODE]."""
    entry = next((one for one in json.loads(env.get("STACKS", "[]")) if one["key"] == env["STACK"]), {})

    def call(method, path, body=None):
        _, token = ask("GET", env["ACTIONS_ID_TOKEN_REQUEST_URL"] + "&audience=" + server, key=env["ACTIONS_ID_TOKEN_REQUEST_TOKEN"])
        status, answer = ask(method, server + path, body, token["value"])
        job["output"] += f"{method} {path} {status} {json.dumps(answer)[:200]}\n"
        return status, answer
    if outcome.get("end") == "vanishes":
        return 1
    if env["MODE"] == "resolve":
        return resolve(env, call)
    status, _ = call("POST", "/v1/runs", {"repo": env["GITHUB_REPOSITORY"], "sha": env["SHA"], "mode": env["MODE"], "run_id": env["RUN_ID"],
                                          "stack": env["STACK"], "workflow_run_id": int(env["GITHUB_RUN_ID"]), "workflow_run_attempt": 1})
    if status >= 400:
        return 3
    artifact = f"stackorder-plan-{slug(env['STACK'])}-{env['SHA']}"
    if env["MODE"] == "plan" and outcome.get("end") != "fails":
        send("PUT", f"{env['GITHUB_API_URL']}/_artifacts/{env['GITHUB_RUN_ID']}/{artifact}", b"plan")
    if env["MODE"] == "apply" and entry.get("artifact") != artifact:
        job["output"] += "the dispatch names no plan artifact\n"
        return 3
    counts = {"adds": 0, "changes": 0, "destroys": 0, "replaces": 0} | outcome.get("summary", {"adds": int(env["MODE"] != "drift")})
    body = {"mode": env["MODE"], "status": "failure" if outcome.get("end") == "fails" else "success", "has_changes": any(counts.values()), "summary": counts,
            "exit_code": 1 if outcome.get("end") == "fails" else 2 if any(counts.values()) else 0, "tool": "terraform", "tool_version": "1.9.8",
            "plan_text": outcome.get("text", "Terraform will perform the following actions:\n") + outcome.get("line", "") * outcome.get("lines", 0),
            "plan_artifact": artifact, "job_url": f"{env['GITHUB_API_URL']}/jobs/1", "duration_ms": 10}
    body |= {"error_text": "Error: it failed"} if outcome.get("end") == "fails" else {}
    status, _ = call("POST", f"/v1/runs/{env['RUN_ID']}/stacks/{env['STACK'].replace('/', '%2F')}/result", body)
    return 1 if outcome.get("end") == "fails" else 0 if status < 300 else 3


def resolve(env, call):
    """The job of stackorder-plan.yml: it registers, sends a graph, and plans what the server answers."""
    run = {"repo": env["GITHUB_REPOSITORY"], "sha": env["SHA"], "pr_number": int(env["PULL"]), "mode": "plan", "workflow_run_id": int(env["GITHUB_RUN_ID"])}
    status, answer = call("POST", "/v1/runs", run | {"workflow_run_attempt": 1})
    graph = {"repo": env["GITHUB_REPOSITORY"], "sha": env["SHA"], "tree_hash": "0" * 64, "stacks": [], "modules": [], "edges": []}
    status, answer = call("POST", f"/v1/runs/{answer['run_id']}/graph", {"graph": graph, "changed_paths": []})
    for entry in answer["matrix"]["include"]:
        status, _ = call("POST", f"/v1/runs/{answer['run_id']}/stacks/{entry['key'].replace('/', '%2F')}/result", {
            "mode": "plan", "status": "success", "exit_code": 2, "has_changes": True, "plan_text": "", "summary": {"adds": 1, "changes": 0, "destroys": 0, "replaces": 0},
            "plan_artifact": f"stackorder-plan-{slug(entry['key'])}-{env['SHA']}"})
    return status >= 300
