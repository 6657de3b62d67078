"""Requests, ports and waiting, for servers on this machine."""
import contextlib
import http.client
import json
import socket
import time
import urllib.parse

# The seconds after which any wait fails. A test that passes never waits for them.
DEADLINE = 180
KEY = "sk_" + "test" * 10 + "key"


def send(method, url, body=None, headers=None):
    """Status, headers and bytes of an answer. Redirects are not followed."""
    host = urllib.parse.urlsplit(url).netloc
    with contextlib.closing(http.client.HTTPConnection(host, timeout=DEADLINE)) as connection:
        connection.request(method, url.partition(host)[2], body, headers or {})
        answer = connection.getresponse()
        return answer.status, answer.headers, answer.read()


def ask(method, url, body=None, key=KEY):
    """The status and the JSON of an answer."""
    headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json", "Origin": url.partition("/v1")[0]}
    status, _, text = send(method, url, None if body is None else json.dumps(body).encode(), headers)
    return status, json.loads(text) if text[:1] in (b"{", b"[") else text.decode()


def wait_until(what, find):
    """The first true result of `find`. The pauses grow, so that a long wait costs little."""
    begun = time.monotonic()
    while not (found := find()):
        waited = time.monotonic() - begun
        if waited > DEADLINE:
            raise TimeoutError(f"waited {DEADLINE} s until {what}")
        time.sleep(min(0.02 + waited / 5, 0.5))
    return found


def reserve_port():
    """A free port. A closed connection stays on it for a while, so the system gives it to no other test."""
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.create_connection(listener.getsockname()):
        listener.accept()[0].close()
        return listener.getsockname()[1]
