"""A server of Charter whose provider is a realm, set up as the manual says, and its command line."""

import os
import pty
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

from keycloak import CLIENT_SECRET, Realm
from support import PASSWORD, Browser, Clock, Page, answers, call, eventually, free_port

DEVICE_FLOW = "oauth2.device.authorization.grant.enabled"


class Command:
    """A running program whose output goes to a file. On a terminal, a test can type into it."""

    def __init__(self, line: list[str], variables: dict[str, str], log: Path, on_terminal: bool = False) -> None:
        self.log = log
        self.keyboard, terminal = pty.openpty()
        with log.open("w") as output:
            stdin = terminal if on_terminal else subprocess.DEVNULL
            self.process = subprocess.Popen(line, env=variables, stdin=stdin, stdout=output, stderr=output)
        os.close(terminal)

    def output(self) -> str:
        return self.log.read_text()

    def printed(self, pattern: str) -> str:
        """Waits for a pattern, and returns its last group."""
        eventually(pattern, lambda: self.process.poll() is not None or re.search(pattern, self.output()))
        found = re.search(pattern, self.output())
        assert found, self.output()
        return found[found.lastindex or 0]

    def type(self, line: str) -> None:
        os.write(self.keyboard, f"{line}\n".encode())

    def ended(self, code: int) -> str:
        assert self.process.wait(120) == code, self.output()
        return self.output()

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


@dataclass
class User:
    subject: str
    browser: Browser


class Installation:
    def __init__(self, folder: Path, realm: Realm, clock: Clock) -> None:
        self.folder = folder
        self.realm = realm
        self.clock = clock
        self.commands: list[Command] = []
        self.url = f"http://127.0.0.1:{free_port()}"
        self.admin_secret = ""
        attributes = {
            "pkce.code.challenge.method": "S256",
            "backchannel.logout.url": f"{self.url}/api/v1/session/oidc/sign-out",
            DEVICE_FLOW: "true",
        }
        self.client = realm.add_client("charter", attributes, redirectUris=[f"{self.url}/api/v1/session/oidc/callback"])
        self.secret_file = folder / "client-secret"
        self.secret_file.touch(mode=0o600)
        self.secret_file.write_text(CLIENT_SECRET)

    def run(self, line: str, on_terminal: bool = False, **variables: str) -> Command:
        own = {"HOME": str(self.folder), "CHARTER_DATA": str(self.folder / "data"), "CHARTER_SERVER": self.url}
        environment = {"NO_COLOR": "1", **own, **self.clock.variables(), **variables}
        log = self.folder / f"{len(self.commands)}.log"
        command = Command([os.environ["CHARTER_TEST_BINARY"], *line.split()], environment, log, on_terminal)
        self.commands.append(command)
        return command

    def start(self, **settings: str) -> None:
        """Starts the server. At the first start, it sets up the administrator `ada`, who has a password."""
        provider = {
            "CHARTER_PUBLIC_URL": self.url,
            "CHARTER_OIDC_ISSUER": self.realm.issuer,
            "CHARTER_OIDC_CLIENT_ID": "charter",
            "CHARTER_OIDC_CLIENT_SECRET_FILE": str(self.secret_file),
        }
        self.server = self.run(f"serve --listen {self.url.removeprefix('http://')}", False, **provider, **settings)
        eventually("the server is ready", lambda: answers(f"{self.url}/readyz"))
        if not self.admin_secret:
            login = {"username": "ada", "password": PASSWORD}
            self.call("POST", "/setup", None, {"code": self.server.printed(r"setup code:\s+(\S+)"), **login}).ok()
            self.admin_secret = self.call("POST", "/session", None, login).ok().json()["secret"]

    def stop(self) -> None:
        for command in self.commands:
            command.stop()
            os.close(command.keyboard)
            print(f"--- {command.process.args!r}\n{command.output()[-3000:]}")

    def call(self, method: str, path: str, secret: str | None, body: object = None) -> Page:
        return call(method, f"{self.url}/api/v1{path}", secret, body)

    def admin(self, method: str, path: str, body: object = None) -> Page:
        return self.call(method, path, self.admin_secret, body).ok()

    def identity(self, subject: str) -> dict[str, str]:
        return {"issuer": self.realm.issuer, "subject": subject}

    def add_user(self, username: str) -> User:
        """Creates a user at Keycloak, and a linked account without a password."""
        subject = self.realm.add_user(username)
        self.admin("POST", "/users", {"username": username})
        self.admin("PUT", f"/users/{username}/identity", self.identity(subject))
        return User(subject, Browser(username))

    def sign_in(self, user: User, query: str = "") -> str:
        """Signs in with the user's browser, and returns the secret of the session."""
        page = user.browser.follow(f"{self.url}/api/v1/session/oidc{query}")
        assert page.status == 303, page
        return user.browser.cookies_of(self.url)["charter"]

    def enter_code(self, user: User, command: Command) -> None:
        user.browser.follow(command.printed(r"Or open (\S+) and")).ok()

    def log_in(self, user: User) -> None:
        login = self.run("login --oidc")
        self.enter_code(user, login)
        login.ended(0)

    def is_signed_in(self, secret: str) -> bool:
        page = self.call("GET", "/user/me", secret)
        assert page.status in (200, 401), page
        return page.status == 200
