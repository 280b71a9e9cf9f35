"""Waits until `charter application sync` has put the application's own commits into effect on every server."""

import logging
import threading
import time
from collections.abc import Callable, Collection, Iterable
from typing import Any

_logger = logging.getLogger("charter_sdk")

_LOOK_EVERY_SECONDS = 0.01
# The command puts this before a mark whose comparison has failed.
_FAILED = "!"
# A request with one of these methods is not expected to write.
READING_METHODS = frozenset({"GET", "HEAD", "OPTIONS"})


class NotInEffect(Exception):
    """Charter may not have the caller's commit yet. The commit itself has succeeded."""


class Marks:
    """The table of marks in the application's database.

    `query` runs one statement on the primary database, outside any transaction, and returns its rows.
    """

    def __init__(
        self, query: Callable[[str], Iterable[Any]], *, table: str = "charter_marks", timeout: float = 5.0
    ) -> None:
        self._query = query
        self._table = table
        self._timeout = timeout
        self._lock = threading.Lock()
        self.failures = 0
        """How many waits of a middleware have failed in this process."""

    def newest(self) -> int:
        """Returns the id of the newest mark. Call this before the transaction, and give the result to `wait`."""
        (row,) = self._query(f"SELECT COALESCE(MAX(id), 0) FROM {self._table}")
        return int(row[0])

    def wait(self, since: int, *, only: Collection[str] | None = None) -> None:
        """Returns when the marks after `since` are in effect. Call this after the commit.

        Other transactions may have left marks in the same moment. With `only`, such as `["team:7"]`, the marks of other
        users and containers don't count.
        """
        deadline = time.monotonic() + self._timeout
        statement = f"SELECT DISTINCT changed FROM {self._table} WHERE id > {since:d} AND id <= {self.newest():d}"
        while waiting := [mark for (value,) in self._query(statement) if _counts(mark := _text_of(value), only)]:
            if all(mark.startswith(_FAILED) for mark in waiting):
                raise NotInEffect("`charter application sync` could not apply the change: its log says why")
            if time.monotonic() >= deadline:
                raise NotInEffect(f"`charter application sync` has not applied the change in {self._timeout} seconds")
            time.sleep(_LOOK_EVERY_SECONDS)

    def begin_request(self) -> int | None:
        """Like `newest`, but counts and logs a failure."""
        try:
            return self.newest()
        except Exception as error:
            self._count(error)
            return None

    def end_request(self, since: int | None) -> None:
        """Like `wait`, but counts and logs a failure, because the response has to be sent in any case."""
        try:
            if since is not None:
                self.wait(since)
        except Exception as error:
            self._count(error)

    def _count(self, error: Exception) -> None:
        with self._lock:
            self.failures += 1
        _logger.warning("A response is sent although Charter may lack the request's changes: %s", error)


def _text_of(value: str | bytes | None) -> str:
    """MySQL stores a mark as bytes."""
    return value.decode(errors="replace") if isinstance(value, bytes | bytearray) else value or ""


def _counts(mark: str, only: Collection[str] | None) -> bool:
    name = mark.removeprefix(_FAILED)
    return only is None or name in only or name in ("", "*")
