"""Asks every ready server for lists and the history, throughout the upgrade. Any refusal fails the check."""

import itertools
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any

import httpx

from expectations import PATIENCE_SECONDS, expect
from processes import Server

PAUSE_SECONDS = 0.05
# The company has thousands of objects, and few groups and roles. Each list should take several pages.
PAGE_ROWS = {"objects": 400, "groups": 7, "roles": 7}
HISTORY = ["audit?limit=5", "audit?q=grant&limit=5"]
# The load changes only grants, so these lists stay the same.
SEARCHES = [
    f"{kind}?sort={sign}{order}{text}"
    for kind, own_order in [("objects", "type"), ("groups", "slug"), ("roles", "slug")]
    for order in ["name", own_order, "created", "changed"]
    for sign in ["", "-"]
    for text in ["", "&q=E", "&q=ion"]
]


class Lists:
    def __init__(self, stack: ExitStack, servers: list[Server], token: str) -> None:
        self.answered = Counter(dict.fromkeys(servers, 0))
        headers = {"Authorization": f"Bearer {token}"}
        self._http = stack.enter_context(httpx.Client(headers=headers, timeout=PATIENCE_SECONDS, trust_env=False))
        self._stopping = threading.Event()
        threads = stack.enter_context(ThreadPoolExecutor(len(servers)))
        self._results = [threads.submit(self._run, server) for server in servers]
        stack.callback(self._stopping.set)

    def expect_running(self) -> None:
        """Raises the error that ended the requests to a server, if there is one."""
        for result in self._results:
            if result.done():
                result.result()

    def stop(self) -> None:
        self._stopping.set()
        for result in self._results:
            result.result()

    def compare(self, old: Server, new: Server) -> None:
        """Both releases must list the same rows in the same order, and each must accept the other's cursors."""
        rows = 0
        for path in SEARCHES:
            expected = self._read_pages(path, [old])
            for servers in [[new, old], [old, new]]:
                expect(self._read_pages(path, servers) == expected, f"The releases differ in `{path}`.")
            rows += len(expected)
        print(f"Both releases gave the same {rows} rows in {len(SEARCHES)} lists, with each other's cursors.")

    def _read_pages(self, path: str, servers: list[Server]) -> list[str]:
        """Returns the ids on all pages of a list. The servers take turns."""
        ids: list[str] = []
        cursor = ""
        limit = PAGE_ROWS[path.partition("?")[0]]
        for server in itertools.cycle(servers):
            page = self._get(server, f"{path}&limit={limit}{cursor}")
            ids += [row["id"] for row in page["items"]]
            if not page.get("next"):
                break
            cursor = f"&cursor={page['next']}"
        return ids

    def _run(self, server: Server) -> None:
        searches = itertools.cycle(SEARCHES)
        while not self._stopping.wait(PAUSE_SECONDS):
            with server.traffic:
                if server.in_service:
                    for path in HISTORY:
                        expect(bool(self._get(server, path)["items"]), f"`{path}` is empty.")
                    self._get(server, next(searches))
                    self.answered[server] += len(HISTORY) + 1

    def _get(self, server: Server, path: str) -> dict[str, Any]:
        response = self._http.get(f"{server.url}/api/v1/{path}")
        expect(response.status_code == 200, f"The {server.name} server refused `{path}`: {response.text}")
        return dict(response.json())
