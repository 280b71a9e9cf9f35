"""Sends each request to one of the servers in service, as a load balancer would, and keeps a copy of the log."""

import json
import random
import time
from collections.abc import Callable
from contextlib import ExitStack
from datetime import datetime
from typing import Any, TypeVar

import httpx
from charter_sdk import Charter, CharterError

from expectations import PATIENCE_SECONDS, expect, wait_until
from processes import Server
from results import Result, Wrong

Json = dict[str, Any]
T = TypeVar("T")

# A server on a busy machine may lag and say so, before it has changed anything. No other refusal is sent again.
LAGGING = {"version_not_reached", "stale_answer", "still_replaying"}
PAUSE_SECONDS = 0.2


class Api:
    def __init__(self, stack: ExitStack, servers: list[Server], seed: int) -> None:
        self.version = 0
        self.requests = 0
        self.events: list[Json] = []
        self._stack = stack
        self._servers = servers
        self._choices = random.Random(seed)
        self._http = stack.enter_context(httpx.Client(timeout=PATIENCE_SECONDS, trust_env=False))
        self._sdk_clients: dict[tuple[Server, str], Charter] = {}

    def attempt(self, secret: str | None, request: str, body: object = None) -> httpx.Response:
        """Sends a request such as `POST /api/v1/grants`, and returns the response, which may be a refusal."""
        method, path = request.split(" ")
        headers = {"Policy-Version-Min": str(self.version)}
        if secret is not None:
            headers["Authorization"] = f"Bearer {secret}"
        if method in ["PATCH", "DELETE"]:
            headers["If-Match"] = "*"
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            response = self._http.request(method, self._choose_server().url + path, headers=headers, json=body)
            is_lagging = response.status_code == 503 and response.json().get("code") in LAGGING
            if not is_lagging or time.monotonic() > deadline:
                self.version = max(self.version, int(response.headers.get("Policy-Version", 0)))
                return response
            time.sleep(PAUSE_SECONDS)

    def send(self, secret: str | None, request: str, body: object = None) -> Json:
        response = self._succeed(secret, request, body)
        return dict(response.json()) if response.content else {}

    def rows(self, secret: str, path: str) -> list[Json]:
        """Returns the items on all pages of a list. The path has a query."""
        page = self.send(secret, f"GET {path}")
        rows = list(page["items"])
        while page.get("next"):
            page = self.send(secret, f"GET {path}&cursor={page['next']}")
            rows += page["items"]
        return rows

    def with_sdk(self, token: str, call: Callable[[Charter], T]) -> T:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            client = self._sdk_client(self._choose_server(), token)
            client.observe(self.version)
            try:
                result = call(client)
            except CharterError as error:
                if error.code not in LAGGING or time.monotonic() > deadline:
                    raise Wrong(Result.EVERYDAY, f"The application was refused: {error}") from error
                time.sleep(PAUSE_SECONDS)
            else:
                self.version = max(self.version, client.version)
                return result

    def catch_up(self, server: Server, secret: str) -> None:
        """Lets a command on a server see the year's changes, and lets the year see the changes of such a command."""

        def has_caught_up() -> bool:
            response = self._http.get(f"{server.url}/api/v1/user/me", headers={"Authorization": f"Bearer {secret}"})
            version = int(response.headers["Policy-Version"])
            self.version = max(self.version, version)
            return version == self.version

        wait_until(f"the {server.name} server has version {self.version}", has_caught_up)

    def copy_log(self, secret: str) -> None:
        """Extends the copy to at least the newest version that any response has named."""
        head = self.version
        while len(self.events) < head:
            page = self._succeed(secret, f"GET /api/v1/events?after={len(self.events)}", None)
            expect(bool(page.text), f"The log ends before version {head}.")
            self.events += map(json.loads, page.text.splitlines())

    def time_of_last_command(self, secret: str) -> datetime:
        """The year sends one command at a time, so the last event that is not housekeeping belongs to that command."""
        self.copy_log(secret)
        last = next(event for event in reversed(self.events) if event["actor"]["kind"] != "system")
        return datetime.fromisoformat(last["recorded_at"])

    def _succeed(self, secret: str | None, request: str, body: object) -> httpx.Response:
        response = self.attempt(secret, request, body)
        if not response.is_success:
            raise Wrong(Result.EVERYDAY, f"`{request}` got {response.status_code}: {response.text}")
        return response

    def _choose_server(self) -> Server:
        self.requests += 1
        return self._choices.choice([server for server in self._servers if server.in_service])

    def _sdk_client(self, server: Server, token: str) -> Charter:
        if (server, token) not in self._sdk_clients:
            client = Charter(server.url, token, timeout=PATIENCE_SECONDS, retries=0)
            self._sdk_clients[server, token] = self._stack.enter_context(client)
        return self._sdk_clients[server, token]
