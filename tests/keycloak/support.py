"""What the tests of Keycloak share: a clock that they set, requests on loopback, and a browser that fills in forms."""

import http.client
import json
import os
import socket
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from html.parser import HTMLParser
from pathlib import Path
from typing import Any
from urllib.parse import urlencode, urljoin, urlsplit

TOOLS = Path(__file__).resolve().parents[2] / "target/tools"
PASSWORD = "some words for a test"
FORM = {"content-type": "application/x-www-form-urlencoded"}
PAGES_MAX = 20
# A server does not follow a clock that jumps by more than five minutes.
STEP_MINUTES_MAX = 4


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def eventually(what: str, holds: Callable[[], object], seconds: int = 60) -> None:
    deadline = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < deadline, f"not within {seconds} s: {what}"
        time.sleep(0.2)


class Clock:
    """The wall clock of Keycloak and of every server, by libfaketime. It only moves forward."""

    def __init__(self, folder: Path) -> None:
        self.file = folder / "clock"
        self.minutes = 0
        self.file.write_text("+0\n")

    def variables(self) -> dict[str, str]:
        library = str(TOOLS / "faketime/libfaketimeMT.so.1")
        if not os.path.exists(library):
            library = subprocess.check_output(["faketime", "-m", "now", "printenv", "LD_PRELOAD"], text=True).strip()
        return {
            "LD_PRELOAD": library,
            "FAKETIME_TIMESTAMP_FILE": str(self.file),
            "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            # With the library's workaround for old C libraries, Java's timed waits return at once and spin.
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
        }

    def advance(self, minutes: int) -> None:
        end = self.minutes + minutes
        while self.minutes < end:
            self.minutes = min(self.minutes + STEP_MINUTES_MAX, end)
            following = self.file.with_suffix(".next")
            following.write_text(f"+{self.minutes}m\n")
            following.replace(self.file)
            # A program reads the file again within two seconds, and a server reads its clock every second.
            time.sleep(3.5)


@dataclass
class Page:
    url: str
    status: int
    headers: http.client.HTTPMessage = field(repr=False)
    text: str

    def json(self) -> Any:  # noqa: ANN401
        return json.loads(self.text)

    def ok(self) -> "Page":
        assert self.status < 300, self
        return self

    def code(self) -> str:
        """Returns the code of Charter's refusal."""
        assert self.status >= 400, self
        return str(self.json()["code"])


def send(method: str, url: str, headers: dict[str, str], body: str | None = None) -> Page:
    parts = urlsplit(url)
    assert parts.hostname == "127.0.0.1", url
    connection = http.client.HTTPConnection(parts.netloc, timeout=120)
    try:
        connection.request(method, url.removeprefix(f"http://{parts.netloc}"), body, headers)
        response = connection.getresponse()
        return Page(url, response.status, response.headers, response.read().decode())
    finally:
        connection.close()


def call(method: str, url: str, secret: str | None = None, body: object = None) -> Page:
    headers = {"authorization": f"Bearer {secret}"} if secret else {}
    if body is None:
        return send(method, url, headers)
    return send(method, url, {**headers, "content-type": "application/json"}, json.dumps(body))


def answers(url: str) -> bool:
    try:
        return call("GET", url).status == 200
    except ConnectionError:
        return False


class Form(HTMLParser):
    """The first form of a page, without its button for cancelling."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.action: str | None = None
        self.fields: dict[str, str] = {}
        self.feed(page.partition("</form>")[0])

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = dict(attrs)
        name = attributes.get("name")
        if tag == "form":
            self.action = attributes.get("action")
        elif tag in ("input", "button") and name and name != "cancel":
            self.fields[name] = attributes.get("value") or ""


class Browser:
    """The browser of a user. It keeps the cookies of each port apart, as if the ports were sites."""

    def __init__(self, username: str) -> None:
        self.username = username
        self.cookies: dict[str, dict[str, str]] = {}
        self.passwords_typed = 0

    def cookies_of(self, url: str) -> dict[str, str]:
        return self.cookies.setdefault(urlsplit(url).netloc, {})

    def open(self, url: str, form: dict[str, str] | None = None) -> Page:
        jar = self.cookies_of(url)
        # Charter's session is `SameSite=Strict`, so a browser does not send it when it comes from the provider.
        withheld = "charter" if "/session/oidc/callback?" in url else None
        headers = {"cookie": "; ".join(f"{name}={value}" for name, value in jar.items() if name != withheld)}
        page = send("GET", url, headers) if form is None else send("POST", url, headers | FORM, urlencode(form))
        for line in page.headers.get_all("set-cookie", []):
            name, _, value = line.partition(";")[0].partition("=")
            jar[name] = value
            if not value or "Max-Age=0" in line:
                del jar[name]
        return page

    def follow(self, url: str) -> Page:
        """Follows redirects and submits forms, up to Charter's callback or a page without a form."""
        page = self.open(url)
        for _ in range(PAGES_MAX):
            form = Form(page.text)
            if urlsplit(page.url).path.endswith("/session/oidc/callback"):
                return page
            if "location" in page.headers:
                page = self.open(urljoin(page.url, page.headers["location"]))
            elif form.action:
                page = self.open(urljoin(page.url, form.action), self.fill(form))
            else:
                return page
        raise AssertionError(f"too many pages: {page}")

    def fill(self, form: Form) -> dict[str, str]:
        self.passwords_typed += "password" in form.fields
        typed = {"username": self.username, "password": PASSWORD}
        return {name: typed.get(name, value) for name, value in form.fields.items()}
