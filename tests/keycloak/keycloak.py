"""A real Keycloak on loopback, with its database in memory, and its realms."""

import os
import signal
import subprocess
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from support import FORM, PASSWORD, Clock, Page, answers, call, eventually, free_port, send

CLIENT_SECRET = "the-secret-of-a-client"
START_SECONDS_MAX = 600


def make_certificate(folder: Path) -> None:
    """Writes a private authority, and its certificate for 127.0.0.1."""
    new = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "7"]
    authority = ["-subj", "/CN=Authority", "-keyout", "authority.key", "-out", "authority.pem"]
    server = ["-subj", "/CN=Keycloak", "-keyout", "server.key", "-out", "server.pem"]
    server += ["-CA", "authority.pem", "-CAkey", "authority.key"]
    server += ["-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"]
    for arguments in (authority, server):
        subprocess.run(new + arguments, cwd=folder, check=True, capture_output=True)


class Keycloak:
    def __init__(self, folder: Path, clock: Clock) -> None:
        make_certificate(folder)
        port = free_port()
        tls_port = free_port()
        self.url = f"http://127.0.0.1:{port}"
        self.tls_url = f"https://127.0.0.1:{tls_port}"
        self.authority = folder / "authority.pem"
        self.log = folder / "keycloak.log"
        self.token = ""
        options = ["--http-host=127.0.0.1", "--http-enabled=true", f"--http-port={port}", f"--https-port={tls_port}"]
        options += [
            f"--https-certificate-file={folder}/server.pem",
            f"--https-certificate-key-file={folder}/server.key",
        ]
        options += ["--hostname-strict=false", "--cache=local", "--http-management-host=127.0.0.1"]
        variables = {
            "KC_BOOTSTRAP_ADMIN_USERNAME": "admin",
            "KC_BOOTSTRAP_ADMIN_PASSWORD": PASSWORD,
            "JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1 -Xmx1g",
            # Keycloak would look for SSSD on the system's bus.
            "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={folder}/no-bus",
        }
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                ["keycloak", "start", "--optimized", *options],
                cwd=folder,
                env=os.environ | clock.variables() | variables,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def wait(self) -> None:
        def is_ready() -> bool:
            assert self.process.poll() is None, self.log.read_text()
            return answers(f"{self.url}/realms/master")

        eventually("Keycloak starts", is_ready, START_SECONDS_MAX)

    def stop(self) -> None:
        # The process is Keycloak's script, which passes only this signal on to Java.
        self.process.terminate()
        self.process.wait()

    @contextmanager
    def paused(self) -> Iterator[None]:
        java = int(subprocess.check_output(["ps", "-o", "pid=", "--ppid", str(self.process.pid)]))
        os.kill(java, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(java, signal.SIGCONT)

    def access_token(self, realm: str, **form: str) -> str:
        url = f"{self.url}/realms/{realm}/protocol/openid-connect/token"
        return str(send("POST", url, FORM, urlencode(form)).ok().json()["access_token"])

    def admin(self, method: str, path: str, body: object = None) -> Page:
        url = f"{self.url}/admin/realms{path}"
        page = call(method, url, self.token, body)
        if page.status == 401:
            login = {"grant_type": "password", "client_id": "admin-cli", "username": "admin", "password": PASSWORD}
            self.token = self.access_token("master", **login)
            page = call(method, url, self.token, body)
        return page.ok()


class Realm:
    """A realm with Keycloak's defaults."""

    def __init__(self, keycloak: Keycloak) -> None:
        self.keycloak = keycloak
        self.name = uuid.uuid4().hex
        self.issuer = f"{keycloak.url}/realms/{self.name}"
        keycloak.admin("POST", "", {"realm": self.name, "enabled": True})

    def admin(self, method: str, path: str, body: object = None) -> Page:
        return self.keycloak.admin(method, f"/{self.name}{path}", body)

    def create(self, path: str, body: object) -> str:
        return self.admin("POST", path, body).headers["location"].rpartition("/")[2]

    def change(self, path: str, attributes: dict[str, str] | None = None, **members: object) -> None:
        resource: dict[str, Any] = self.admin("GET", path).json() | members
        if attributes:
            resource["attributes"] |= attributes
        self.admin("PUT", path, resource)

    def add_client(self, client_id: str, attributes: dict[str, str], **members: object) -> str:
        """Returns the client's path in the API for administrators."""
        client = {"clientId": client_id, "secret": CLIENT_SECRET, "frontchannelLogout": False, "attributes": attributes}
        return f"/clients/{self.create('/clients', client | members)}"

    def add_user(self, username: str) -> str:
        """Returns the user's id, which is the subject of their tokens."""
        names = {"username": username, "firstName": "A", "lastName": "User", "email": f"{username}@example.org"}
        password = {"type": "password", "value": PASSWORD}
        return self.create("/users", {**names, "enabled": True, "credentials": [password]})

    def service_token(self, client_id: str) -> str:
        form = {"grant_type": "client_credentials", "client_id": client_id, "client_secret": CLIENT_SECRET}
        return self.keycloak.access_token(self.name, **form)
