"""A task tracker. Charter knows its organisations and projects, and only those tasks that have been shared."""

import sqlite3
from pathlib import Path

from charter_sdk import Charter, sql

CATALOG = Path(__file__).with_name("catalog.yaml")
READ = "tracker.task.read"
ID = sql.Column("id", "bigint")


class Tracker:
    def __init__(self, charter: Charter, database: sqlite3.Connection) -> None:
        self.charter = charter.with_customer_type("organisation")
        self.charter.apply_catalog(CATALOG)
        self.database = database
        self.database.executescript(Path(__file__).with_name("schema.sql").read_text())

    def add_organisation(self, name: str, administrator: str) -> int:
        id = self._insert("INSERT INTO organisations (name) VALUES (?)", name)
        self.charter.create_customer(str(id), "folder:tracker", administrator=administrator, role="admin")
        return id

    def add_project(self, user: str, organisation: int) -> int:
        self.charter.require(user, "tracker.project.create", f"organisation:{organisation}")
        id = self._insert("INSERT INTO projects (organisation_id) VALUES (?)", organisation)
        self.charter.acting_for(user).create(f"project:{id}", f"organisation:{organisation}", role="writer")
        return id

    def add_tasks(self, user: str, project: int, titles: list[str]) -> list[int]:
        """A new task has the access of its project, so Charter is not told about the task."""
        self.charter.require(user, "tracker.task.create", f"project:{project}")
        return [self._insert("INSERT INTO tasks (project_id, title) VALUES (?, ?)", project, title) for title in titles]

    def may_read(self, user: str, task: int) -> bool:
        parent = self._parent_of(task)
        return parent is not None and self.charter.can(user, READ, f"task:{task}", parent=parent, private=False)

    def share_task(self, user: str, task: int, subject: str, role: str) -> None:
        parent = self._parent_of(task)
        if parent is None:
            raise LookupError(f"there is no task {task}")
        self.charter.require(user, "core.grant.manage", f"task:{task}", parent=parent, private=False)
        # The application registers the task as itself. Acting for the user would make that user the task's owner.
        self.charter.apply([{"object": {"type": "task", "external_id": str(task), "parent": parent}}])
        self.charter.acting_for(user).share(f"task:{task}", subject, role=role)

    def tasks(self, user: str) -> list[str]:
        readable = self.charter.filter(user, READ, "task", parent_types=["project"])
        condition = sql.sqlite(readable, ID, parents={"project": sql.Column("project_id", "bigint")}, private=None)
        return self._texts("SELECT title FROM tasks", condition)

    def organisations(self, user: str) -> list[str]:
        readable = self.charter.filter(user, "tracker.organisation.read", "organisation", parent_types=[])
        return self._texts("SELECT name FROM organisations", sql.sqlite(readable, ID))

    def remove_organisation(self, id: int) -> None:
        """The rows go first, because a task whose object is gone would get the access of its project."""
        with self.database:
            self.database.execute("DELETE FROM organisations WHERE id = ?", [id])
        self.charter.remove_customer(str(id))

    def _parent_of(self, task: int) -> str | None:
        row = self.database.execute("SELECT project_id FROM tasks WHERE id = ?", [task]).fetchone()
        return None if row is None else f"project:{row[0]}"

    def _insert(self, statement: str, *values: str | int) -> int:
        """Commits at once. After a rollback, SQLite would give the next row an id that Charter may already know."""
        with self.database:
            id = self.database.execute(statement, values).lastrowid
        assert id is not None
        return id

    def _texts(self, select: str, condition: sql.Condition) -> list[str]:
        rows = self.database.execute(f"{select} WHERE {condition.sql} ORDER BY id", condition.parameters)
        return [text for (text,) in rows]
