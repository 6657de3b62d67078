"""A headless Chromium, driven over WebDriver."""

import contextlib
import json
import re
import subprocess
import urllib.request
from collections.abc import Iterator
from typing import Any

FLAGS = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--window-size=1440,900"]

# Answers with the age of the document, in the first frame that has the element.
WAIT_FOR_ELEMENT = """
const [selector, answer] = arguments;
const check = () => document.querySelector(selector) ? answer(performance.now()) : requestAnimationFrame(check);
requestAnimationFrame(check);
"""


def call(method: str, address: str, body: object = None) -> Any:
    request = urllib.request.Request(address, json.dumps(body or {}).encode(), method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return json.load(response)["value"]


class Browser:
    def __init__(self, session: str) -> None:
        self.session = session

    def open(self, address: str) -> None:
        call("POST", f"{self.session}/url", {"url": address})

    def sign_in(self, address: str, token: str) -> None:
        self.open(f"{address}login")
        field = call("POST", f"{self.session}/element", {"using": "css selector", "value": "#token"})
        # The last character is the key Enter.
        call("POST", f"{self.session}/element/{next(iter(field.values()))}/value", {"text": token + "\ue007"})

    def wait_for_element(self, selector: str) -> float:
        """Returns the seconds since the browser began to load the page."""
        body = {"script": WAIT_FOR_ELEMENT, "args": [selector]}
        return float(call("POST", f"{self.session}/execute/async", body)) / 1000


@contextlib.contextmanager
def open_browser() -> Iterator[Browser]:
    with subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, text=True) as driver:
        try:
            assert driver.stdout
            port = next(found[1] for line in driver.stdout if (found := re.search(r"successfully on port (\d+)", line)))
            sessions = f"http://127.0.0.1:{port}/session"
            wanted = {"goog:chromeOptions": {"args": FLAGS}, "timeouts": {"script": 120_000}}
            session = f"{sessions}/{call('POST', sessions, {'capabilities': {'alwaysMatch': wanted}})['sessionId']}"
            try:
                yield Browser(session)
            finally:
                call("DELETE", session)
        finally:
            driver.terminate()
