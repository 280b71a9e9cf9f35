"""Shows a development server the rows of a test that never commits. It needs PyYAML."""

import os
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from unittest import mock

from ._base import BaseClient
from ._database_api import Connection
from ._row_copy import Result, RowCopy
from .async_client import AsyncCharter
from .client import Charter
from .testing import DevServer, find_program

__all__ = ["Connection", "synced_rows"]

SYNC_SECONDS_MAX = 120


@contextmanager
def synced_rows(server: DevServer, file: str | os.PathLike[str], connection: Connection) -> Iterator[None]:
    """Resets the server, and then keeps it equal to what the queries of the sync file return on the test's connection.

    The queries run before each call that a client of this process sends to the server. If their rows have changed,
    `charter application sync` runs first, and a fault that it finds is a `RuntimeError`.
    """
    server.reset()
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        feed = _Feed(server, RowCopy(Path(file), folder), connection)
        for client_class in (Charter, AsyncCharter):
            stack.enter_context(mock.patch.object(client_class, "_send", feed.before(client_class._send)))
        yield


class _Feed:
    def __init__(self, server: DevServer, copy: RowCopy, connection: Connection) -> None:
        self._server = server
        self._copy = copy
        self._connection = connection
        self._synced: list[Result] | None = None
        self._lock = threading.Lock()

    def before(self, send: Callable[..., object]) -> Callable[..., object]:
        def sync_and_send(client: BaseClient[str], call: object) -> object:
            if client._session.url.rstrip("/") == self._server.url:
                with self._lock:
                    self._sync_changes()
            return send(client, call)

        return sync_and_send

    def _sync_changes(self) -> None:
        results = self._copy.read(self._connection)
        if results == self._synced:
            return
        if any(result.rows for result in results):
            self._copy.write(results)
            self._run_command()
        elif self._synced is not None:
            # The command would take empty tables for the wrong database, and remove nothing.
            self._server.reset()
        self._synced = results

    def _run_command(self) -> None:
        variables = {
            "CHARTER_SERVER": self._server.url,
            "CHARTER_TOKEN": self._server.token,
            "CHARTER_SYNC_DATABASE": f"sqlite:{self._copy.database}",
        }
        command = [find_program(), "application", "sync", os.fspath(self._copy.file)]
        finished = subprocess.run(
            command, env=os.environ | variables, capture_output=True, text=True, timeout=SYNC_SECONDS_MAX, check=False
        )
        if finished.returncode != 0:
            raise RuntimeError(f"`charter application sync` failed on the test's rows:\n{finished.stderr.strip()}")
