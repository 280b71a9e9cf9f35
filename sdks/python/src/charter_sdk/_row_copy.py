"""Copies the results of a sync file's queries into a file of SQLite, which `charter application sync` can read."""

import json
import sqlite3
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

import yaml

from ._database_api import Connection, Cursor

_QUERY_MEMBERS = ("users", "customers", "groups", "members", "grants")


@dataclass(frozen=True)
class Result:
    columns: list[str]
    rows: list[list[str | bytes | None]]


class RowCopy:
    """Has a table for each query, and a sync file whose queries read those tables."""

    def __init__(self, original: Path, folder: Path) -> None:
        self.file = folder / "sync.json"
        self.database = folder / "rows.db"
        self._queries: list[str] = []
        written = yaml.safe_load(original.read_bytes())
        # The copy has no triggers. Every other member is passed on, so that the command judges it.
        copied = {name: value for name, value in written.items() if name not in ("database", "tables")}
        copied |= {name: self._queries_of_copy(copied[name]) for name in _QUERY_MEMBERS if name in copied}
        if "objects" in copied:
            copied["objects"] = {name: self._queries_of_copy(value) for name, value in copied["objects"].items()}
        self.file.write_text(json.dumps(copied))

    def read(self, connection: Connection) -> list[Result]:
        with closing(connection.cursor()) as cursor, _pipes_as_concatenation(cursor):
            return [_result_of(cursor, query) for query in self._queries]

    def write(self, results: Sequence[Result]) -> None:
        with closing(sqlite3.connect(self.database)) as database, database:
            for number, result in enumerate(results):
                columns = ", ".join('"{}"'.format(name.replace('"', '""')) for name in result.columns)
                placeholders = ", ".join("?" * len(result.columns))
                database.execute(f"DROP TABLE IF EXISTS result_{number}")
                database.execute(f"CREATE TABLE result_{number} ({columns})")
                database.executemany(f"INSERT INTO result_{number} VALUES ({placeholders})", result.rows)

    def _queries_of_copy(self, queries: str | list[str]) -> list[str]:
        first = len(self._queries)
        self._queries.extend([queries] if isinstance(queries, str) else queries)
        return [f"SELECT * FROM result_{number}" for number in range(first, len(self._queries))]


@contextmanager
def _pipes_as_concatenation(cursor: Cursor) -> Iterator[None]:
    """MySQL reads `||` as `OR`, whereas the command's own connections read it as concatenation."""
    cursor.execute("SELECT '1' || '2'")
    if cursor.fetchall()[0][0] == "12":
        yield
        return
    cursor.execute("SET @charter_mode = @@sql_mode, sql_mode = CONCAT(@@sql_mode, ',PIPES_AS_CONCAT')")
    try:
        yield
    finally:
        cursor.execute("SET sql_mode = @charter_mode")


def _result_of(cursor: Cursor, query: str) -> Result:
    cursor.execute(query)
    columns = [column[0] for column in cursor.description or []]
    return Result(columns, [[_as_printed(value) for value in row] for row in cursor.fetchall()])


def _as_printed(value: object) -> str | bytes | None:
    """The command reads every value as the text that its database prints."""
    match value:
        case None | str() | bytes():
            return value
        case bool():
            return "1" if value else "0"
        case list():
            return json.dumps(value)
        case _:
            return str(value)
