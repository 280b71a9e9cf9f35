"""The real server of the cases, and requests to it that pass no SDK."""

import http.client
import json
import os
import subprocess
import time
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

FOLDER = Path(__file__).resolve().parent
WAIT_SECONDS_MAX = 60
# A limit that has not refused by then is not in force.
REQUESTS_MAX = 2000


@dataclass
class Response:
    status: int
    headers: dict[str, str]
    body: bytes


@dataclass(frozen=True)
class Server:
    url: str
    token: str
    admin_token: str

    def send(self, method: str, path: str, headers: Mapping[str, str], body: bytes) -> Response:
        with closing(http.client.HTTPConnection(urlsplit(self.url).netloc, timeout=WAIT_SECONDS_MAX)) as connection:
            connection.request(method, path, body or None, dict(headers))
            response = connection.getresponse()
            lower_case = {name.lower(): value for name, value in response.getheaders()}
            return Response(response.status, lower_case, response.read())

    def post(self, route: str, body: object, *, as_administrator: bool = False) -> object:
        token = self.admin_token if as_administrator else self.token
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        while (response := self.send("POST", f"/api/v1/{route}", headers, json.dumps(body).encode())).status == 429:
            time.sleep(int(response.headers["retry-after"]))
        if response.status >= 300:
            raise RuntimeError(f"POST {route}: {response.status} {response.body.decode()}")
        return json.loads(response.body)

    def use_up_rate_limit(self) -> Response:
        """Returns the server's refusal."""
        for _ in range(REQUESTS_MAX):
            response = self.send("GET", "/api/v1/user/me", {"Authorization": f"Bearer {self.token}"}, b"")
            if response.status == 429:
                return response
        raise RuntimeError("the server has no rate limit")


@contextmanager
def started(*flags: str) -> Iterator[Server]:
    program = os.environ.get("CHARTER_PROGRAM") or FOLDER.parents[1] / "target/debug/charter"
    command = [str(program), "serve", "--dev", "--catalog", str(FOLDER / "catalog.yaml"), *flags]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout is not None
            line = process.stdout.readline()
            if not line:
                raise RuntimeError("`charter serve --dev` did not start")
            printed = json.loads(line)
            yield Server(printed["url"], printed["token"], printed["admin_token"])
        finally:
            process.terminate()
