"""The two consumers of the manual, which run unchanged as processes of their own."""

import json
import os
import sqlite3
import sys
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, NamedTuple

from expectations import PATIENCE_SECONDS
from processes import Process, Server

EXAMPLES = Path(__file__).parents[2] / "docs/examples"


class Consumer:
    """An example that keeps its position in its folder, so that it continues when it is started again."""

    example: str

    def __init__(self, stack: ExitStack, folder: Path, server: Server) -> None:
        folder.mkdir()
        self._stack = stack
        self._folder = folder
        self._server = server
        self._runs: list[Process] = []

    def start(self, token: str) -> None:
        variables = {name: self._server.variables[name] for name in ["CHARTER_SERVER", "CHARTER_NATS_URL"]}
        variables |= {"CHARTER_TOKEN": token, "PYTHONPATH": os.environ["PYTHONPATH"]}
        command = [sys.executable, "-B", str(EXAMPLES / self.example)]
        self._runs.append(Process(self._stack, self._folder / f"run-{len(self._runs)}", command, variables))

    def kill(self) -> None:
        self._runs[-1].kill()


class Reader(NamedTuple):
    user_id: str
    object_id: str
    user: str | None
    document: str


class SearchIndex(Consumer):
    """It follows the feed of access, which came with 0.5.0, and keeps running through outages."""

    example = "search_index.py"

    def kill(self) -> None:
        self.expect_running()
        super().kill()

    def expect_running(self) -> None:
        self._runs[-1].expect_running()

    def readers(self) -> list[Reader]:
        if not self.execute("SELECT name FROM sqlite_master WHERE name = 'readers'"):
            return []
        return [Reader(*row) for row in self.execute("SELECT user_id, object_id, user, document FROM readers")]

    def execute(self, statement: str, *parameters: str) -> list[Any]:
        file = self._folder / "index.db"
        # Until the example has switched its file to a write-ahead log, another connection could make that step fail.
        if not file.with_suffix(".db-wal").exists():
            return []
        with closing(sqlite3.connect(file, timeout=PATIENCE_SECONDS)) as index, index:
            return index.execute(statement, parameters).fetchall()


class StreamConsumer(Consumer):
    """It reads the log from NATS all year. It exits when its server is down or lags, and expects to be restarted."""

    example = "consumer.py"

    def keep_running(self, token: str) -> None:
        if not self._runs[-1].is_running():
            print(f"The consumer of the stream has exited, and is started again. See {self._folder}.")
            self.start(token)

    def hashes(self) -> set[tuple[int, str]]:
        """Returns the offset and hash of each event that it has handled. After a restart, it may repeat a command."""
        events = [json.loads(line) for run in self._runs for line in run.whole_lines()]
        return {(event["offset"], event["hash"]) for event in events}
