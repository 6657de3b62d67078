#!/usr/bin/env python3
"""Uses the page of a GitHub server in a real browser: signs in, plans again, applies, unlocks, changes the repository, signs out. Started by github_cases.rs.

    page.py [FOLDER FOR SCREENSHOTS]
"""
import base64
import json
import os
import subprocess
import sys

import play
from loopback import reserve_port, send, wait_until

BUTTON = "[...document.querySelectorAll('button')].find((one) => one.textContent === arguments[0])"
WATCH_REQUEST = """
window.isAnswered = false;
window.plainFetch ??= fetch;
window.fetch = (url, options) => plainFetch(url, options).finally(() => { window.isAnswered ||= (options?.method ?? "GET") !== "GET"; });
"""


class Browser:
    """Chromium, driven over WebDriver."""

    def __init__(self):
        port = reserve_port()
        self.process = subprocess.Popen(["chromedriver", f"--port={port}"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.base = f"http://127.0.0.1:{port}"
        assert any("started successfully" in line for line in self.process.stdout), "chromedriver did not start"
        options = {"args": ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--window-size=1200,900"]}
        made = self.call("POST", "/session", {"capabilities": {"alwaysMatch": {"goog:chromeOptions": options}}})
        self.base += "/session/" + made["sessionId"]

    def call(self, method, path, body=None):
        status, _, text = send(method, self.base + path, None if body is None else json.dumps(body).encode(), {"Content-Type": "application/json"})
        value = json.loads(text)["value"]
        if status != 200:
            raise RuntimeError(value["message"][:400])
        return value

    def run(self, script, *arguments):
        return self.call("POST", "/execute/sync", {"script": script, "args": list(arguments)})

    def wait(self, script, *arguments):
        return wait_until(f"{script} {arguments}", lambda: self.run("return " + script, *arguments))

    def go(self, place):
        """Returns when the old view is gone, so that none of its buttons is pressed."""
        script = "addEventListener('hashchange', () => arguments[1](), {once: true}); location.hash = arguments[0]"
        self.call("POST", "/execute/async", {"script": script, "args": [place]})

    def press(self, label, confirm=False):
        """Presses a button, and waits for the server's answer to its request."""
        self.wait(f"(window.pressed = {BUTTON}) && true", label)
        self.run(WATCH_REQUEST + "setTimeout(() => pressed.click())")
        if confirm:
            wait_until(f"`{label}` asks", lambda: send("GET", self.base + "/alert/text")[0] == 200)
            self.call("POST", "/alert/accept", {})
        self.wait("window.isAnswered")

    def picture(self, folder, name):
        if folder:
            with open(os.path.join(folder, name + ".png"), "wb") as file:
                file.write(base64.b64decode(self.call("GET", "/screenshot")))

    def end(self):
        self.call("DELETE", "")
        self.process.terminate()
        self.process.wait()


def keep_apart(story, browser, folder, run):
    """Adds `acme/api`, which comes first and has the same stack. `run` and a lock belong to `acme/infra`. Ends on the page of locks."""
    wrong = []

    def show(place, title, repo, has=(), lacks=()):
        """Loads the address as a new page, as a link from elsewhere does."""
        browser.call("POST", "/url", {"url": "about:blank"})
        browser.call("POST", "/url", {"url": story.server + "/" + place})
        check(title, repo, has, lacks)

    def check(title, repo, has=(), lacks=()):
        browser.wait("document.querySelector('.body')?.innerText && !document.querySelector('.body').innerText.includes('Loading')"
                     " && (document.querySelector('h1, .whole')?.innerText ?? '').includes(arguments[0])", title)
        seen, chosen, place = browser.run("return [document.querySelector('main').innerText, document.querySelector('.top select').value, location.hash]")
        wrong.extend(f"{place} has no {one!r}: {seen[:300]!r}" for one in has if one not in seen)
        wrong.extend(f"{place} has {one!r}" for one in lacks if one in seen)
        links = browser.run("return [location.hash, ...[...document.querySelectorAll('a[href^=\"#/\"]')].map((one) => one.hash)]")
        wrong.extend(f"{place} shows {chosen}, and links to {one}" for one in links if chosen != repo or "repo=" + repo.replace("/", "%2F") not in one)

    def status(path):
        return play.ask("GET", story.server + path)[0]
    story.do("repo", repo="acme/api", files=story.main, people={"anna": "admin"})
    story.step({"do": "push", "repo": "acme/api", "files": {"README.md": "new"}})
    # A session lists its repositories when it begins.
    browser.call("DELETE", "/cookie")
    show("#/locks?repo=acme%2Finfra", "Locks", "acme/infra", has=["stacks/a"])
    show("#/", "acme/api", "acme/api", lacks=["stacks/a", "applied"])
    browser.run("const select = document.querySelector('.top select'); select.value = 'acme/infra'; select.dispatchEvent(new Event('change'))")
    check("acme/infra", "acme/infra", has=["stacks/a", "applied"])
    browser.picture(folder, "two-repositories")
    show("#/runs/" + run, "plan", "acme/infra", has=["acme/infra", "Plan again"])
    browser.run("[...document.querySelectorAll('a')].find((one) => one.textContent === 'On the graph').click()")
    check("Leave the run", "acme/infra")
    show("#/stacks/stacks%2Fa?repo=acme%2Finfra", "stacks/a", "acme/infra", has=["Locked by anna"])
    show("#/stacks/stacks%2Fa?repo=acme%2Fapi", "stacks/a", "acme/api", has=["No run yet"], lacks=["Locked"])
    show("#/locks?repo=acme%2Fapi", "Locks", "acme/api", has=["No stack is locked"])
    show("#/runs?repo=acme%2Fapi", "Stack runs", "acme/api", has=["No run matches"])
    wanted = {f"/v1/repos/acme/api/graph?run={run}": 404, "/v1/locks?repo=acme/none": 404, "/v1/locks?repo=acme/api&sate=x": 400}
    wrong += [f"{path}: {status(path)}" for path, code in wanted.items() if status(path) != code]
    story.step({"do": "push", "repo": "acme/api", "files": {"stackorder.yaml": "version: [\n"}})
    wanted = {"/v1/stacks/stacks%2Fa": 200, "/v1/modules": 200, "/v1/modules?repo=acme/api": 503}
    wrong += [f"{path}: {status(path)}" for path, code in wanted.items() if status(path) != code]
    show("#/?repo=acme%2Fapi", "acme/api", "acme/api", has=["stackorder.yaml"])
    show("#/locks?repo=acme%2Finfra", "Locks", "acme/infra", has=["stacks/a", "GitHub Actions"])
    column = browser.run(f"return {BUTTON}.closest('td').dataset.label", "Unlock")
    return wrong + ([f"Unlock is in the column {column}"] if column else [])


def use(story, browser, folder):
    text = "document.body.innerText.includes(arguments[0])"
    story.step({"do": "open", "pull": 42, "touch": ["stacks/a"]})
    browser.call("POST", "/url", {"url": story.server + "/"})
    browser.wait(text, "acme/infra")
    browser.wait(text, "Log out")
    browser.picture(folder, "overview")
    run = play.ask("GET", story.server + "/v1/runs")[1]["runs"][0]["id"]
    browser.go("#/runs/" + run)
    browser.press("Plan again")
    story.settle()
    browser.wait(text, "#42")
    browser.run("document.querySelector('button.card').click()")
    browser.wait("[...document.querySelectorAll('.drawer a')].some((one) => one.textContent === 'Log of the job' && one.href.includes('/job'))")
    browser.picture(folder, "run")
    run = play.ask("GET", story.server + "/v1/runs")[1]["runs"][0]["id"]
    browser.go("#/runs/" + run)
    browser.press("Apply", confirm=True)
    story.settle()
    wrong = story.judge({"checks": {"42": {"stackorder/apply": "success"}}, "locks": {"stacks/a": 42},
                         "runs": [{"mode": "plan"}, {"mode": "plan"}, {"mode": "apply", "state": "applied"}]})
    browser.go("#/locks")
    browser.wait(text, "stacks/a")
    browser.picture(folder, "locks")
    wrong += keep_apart(story, browser, folder, run)
    browser.press("Unlock", confirm=True)
    story.settle()
    browser.go("#/access")
    browser.wait(text, "everyone who may push")
    browser.run("const field = document.querySelector('form.bar input'); field.value = 'dashboard'")
    browser.press("Create key")
    browser.wait(text, "Copy the new key now")
    browser.picture(folder, "access")
    browser.press("Revoke", confirm=True)
    browser.wait(text, "There is no key for this repository")
    browser.call("POST", "/window/rect", {"width": 400, "height": 800})
    browser.go("#/runs/" + run)
    browser.wait(text, "Plan again")
    browser.picture(folder, "phone")
    wide = browser.run("return document.documentElement.scrollWidth - document.documentElement.clientWidth")
    browser.run(f"{BUTTON}.click()", "Log out")
    browser.wait(text, "Sign in with GitHub")
    browser.picture(folder, "login")
    wrong += [] if not browser.run("return document.querySelector('#token')") else ["a server without a token asks for one"]
    browser.run("document.querySelector('a.main').click()")
    browser.wait(text, "Log out")
    return wrong + story.judge({"locks": {}}) + ([f"the page is {wide} pixels too wide for a phone"] if wide > 0 else [])


def main():
    folder = sys.argv[1] if len(sys.argv) > 1 else None
    browser = Browser()
    try:
        return use(play.Play({"given": {"stacks": {"stacks/a": []}, "people": {"anna": "admin"}}}), browser, folder)
    except (RuntimeError, TimeoutError) as error:
        browser.picture(folder, "error")
        return [f"{error}: " + browser.run("return document.body.innerText")[:600]]
    finally:
        browser.end()


if __name__ == "__main__":
    play.run_test(main)
