"""The programs that run beside Charter's servers: the manual's three examples, unchanged, and two commands."""

import asyncio
import json
import os
import sqlite3
import sys
import uuid
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, NamedTuple

import nats

from expectations import PATIENCE_SECONDS, expect
from model import READ
from processes import Process, Server
from tracker_tables import FILES

EXAMPLES = Path(__file__).parents[2] / "docs/examples"


def example(file: str) -> list[str]:
    return [sys.executable, "-B", str(EXAMPLES / file)]


class Companion:
    """A program with a folder of its own, which continues its work when it is started again."""

    def __init__(self, stack: ExitStack, folder: Path, server: Server, command: list[str]) -> None:
        folder.mkdir()
        self._stack = stack
        self._folder = folder
        self._command = command
        self._variables = {name: server.variables[name] for name in ["CHARTER_SERVER", "CHARTER_NATS_URL"]}
        self._variables |= {"HOME": str(folder), "PYTHONPATH": os.environ["PYTHONPATH"]}
        self._runs: list[Process] = []

    def start(self, token: str | None = None) -> None:
        variables = self._variables | ({"CHARTER_TOKEN": token} if token else {})
        self._runs.append(Process(self._stack, self._folder / f"run-{len(self._runs)}", self._command, variables))

    def expect_running(self) -> None:
        self._runs[-1].expect_running()

    def kill(self) -> None:
        self.expect_running()
        self._runs[-1].kill()

    def restart(self, token: str) -> None:
        self.kill()
        self.start(token)


class Feeder(Companion):
    """It feeds Charter from the tracker's tables, and keeps running through outages."""

    def __init__(self, stack: ExitStack, folder: Path, server: Server, program: str, database: Path) -> None:
        super().__init__(stack, folder, server, [program, "application", "sync", str(FILES / "sync.yaml"), "--follow"])
        self._variables["CHARTER_SYNC_DATABASE"] = f"sqlite:{database}"


class Publisher(Companion):
    """It publishes the readers of documents on NATS, and keeps running through outages."""

    def __init__(self, stack: ExitStack, folder: Path, server: Server, program: str) -> None:
        # Several years share one NATS.
        self._stream = f"access-{uuid.uuid4().hex}"
        self.subject = f"{self._stream}.readers"
        command = [program, "feed", READ, "--type", "doc", "--follow", "--publish", self.subject]
        super().__init__(stack, folder, server, command)

    def create_stream(self) -> None:
        self._ask_nats(f"$JS.API.STREAM.CREATE.{self._stream}", {"name": self._stream, "subjects": [self.subject]})

    def purge_stream(self) -> None:
        self._ask_nats(f"$JS.API.STREAM.PURGE.{self._stream}", {})

    def _ask_nats(self, subject: str, body: object) -> None:
        async def ask() -> bytes:
            async with await nats.connect(self._variables["CHARTER_NATS_URL"]) as connection:
                return (await connection.request(subject, json.dumps(body).encode(), PATIENCE_SECONDS)).data

        reply = json.loads(asyncio.run(ask()))
        expect("error" not in reply, f"NATS has refused a request on {subject}: {reply}")


class Subscriber(Companion):
    """It has no token, and prints all readers whenever it knows that it is current."""

    def __init__(self, stack: ExitStack, folder: Path, server: Server, subject: str) -> None:
        command = [*example("subscriber.py"), subject, server.variables["CHARTER_NATS_URL"]]
        super().__init__(stack, folder, server, command)

    def restart_with_change(self, old: str, new: str) -> None:
        """Continues with a copy of the example, in which some text is replaced."""
        changed = self._folder / "changed.py"
        changed.write_text((EXAMPLES / "subscriber.py").read_text().replace(old, new))
        self.kill()
        self._command = [str(changed) if word.endswith("subscriber.py") else word for word in self._command]
        self.start()

    def current_readers(self) -> list[list[str]]:
        """Returns the ids of a user and a document for each reader. Returns no readers unless it is current."""
        lines = self._runs[-1].whole_lines()
        state, _, readers = lines[-1].partition(":") if lines else ("", "", "")
        return list(json.loads(readers)) if state == "current" else []


class Reader(NamedTuple):
    user_id: str
    object_id: str
    user: str | None
    document: str


class SearchIndex(Companion):
    """It follows the feed of access over HTTP, and keeps running through outages."""

    def __init__(self, stack: ExitStack, folder: Path, server: Server) -> None:
        super().__init__(stack, folder, server, example("search_index.py"))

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


class StreamConsumer(Companion):
    """It reads the log from NATS all year. It exits when its server is down or lags, and expects to be restarted."""

    def __init__(self, stack: ExitStack, folder: Path, server: Server) -> None:
        super().__init__(stack, folder, server, example("consumer.py"))

    def kill(self) -> None:
        self._runs[-1].kill()

    def keep_running(self, token: str) -> None:
        if not self._runs[-1].is_running():
            print(f"The consumer of the stream has exited, and is started again. See {self._folder}.")
            self.start(token)

    def hashes(self) -> set[tuple[int, str]]:
        """Returns the offset and hash of each event that it has handled. After a restart, it may repeat a command."""
        events = [json.loads(line) for run in self._runs for line in run.whole_lines()]
        return {(event["offset"], event["hash"]) for event in events}
