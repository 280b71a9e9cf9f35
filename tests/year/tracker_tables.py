"""The database of the company's issue tracker, and the tracker's own rule for who may read an issue."""

import sqlite3
from contextlib import ExitStack, closing
from pathlib import Path
from typing import NamedTuple

from expectations import PATIENCE_SECONDS

FILES = Path(__file__).with_name("tracker_files")
READ_ISSUE = "tracker.issue.read"
READERS = """
SELECT users.name, 'issue:' || issues.name
FROM issues JOIN memberships USING (team) JOIN users ON users.name = memberships.user
WHERE active AND (NOT private OR (issues.name, users.name) IN (SELECT issue, user FROM shares))
"""


class IssueReader(NamedTuple):
    user: str
    issue: str


class FedState(NamedTuple):
    """Who could read what after a transaction, and the version at which Charter had all of that transaction."""

    version: int
    readers: set[IssueReader]


class TrackerTables:
    def __init__(self, stack: ExitStack, file: Path) -> None:
        self.file = file
        self.connection = stack.enter_context(closing(sqlite3.connect(file, timeout=PATIENCE_SECONDS)))
        self.connection.executescript((FILES / "tables.sql").read_text())
        self.connection.execute("PRAGMA foreign_keys = ON")
        self.fed_states: list[FedState] = []
        # These are the users and issues that Charter has ever been given.
        self.fed_users: set[str] = set()
        self.fed_issues: set[str] = set()

    def execute(self, statement: str, *parameters: object) -> None:
        self.connection.execute(statement, parameters)

    def column(self, query: str, *parameters: object) -> list[str]:
        """Returns the values in order, so that a seed repeats its choices."""
        return sorted(value for (value,) in self.connection.execute(query, parameters))

    def readers(self) -> set[IssueReader]:
        return {IssueReader(*row) for row in self.connection.execute(READERS)}
