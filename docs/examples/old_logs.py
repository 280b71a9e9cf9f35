"""Translates the events of releases up to 0.6.0 for projection.py. ../reference/events.md describes their format.

A log that began with a later release has no such events.
"""

from collections.abc import Iterator
from sqlite3 import Connection
from typing import Any
from uuid import UUID

from consumer import Event

TABLES = """
CREATE TABLE IF NOT EXISTS format_change (offset);
CREATE TABLE IF NOT EXISTS old_objects (id PRIMARY KEY, parent, integration);
CREATE TABLE IF NOT EXISTS old_exceptions (ceiling, folder, group_id);
"""
ALL_PEOPLE = "00000000-0000-8000-8000-000000000001"
UUID_VERSION_BITS = 0xF << 76

FOLDER_STATEMENTS = {
    "object.created": "INSERT INTO old_objects VALUES (:object, :parent, NULL)",
    "object.moved": "UPDATE old_objects SET parent = :parent WHERE id = :object",
    "integration.created": "UPDATE old_objects SET integration = :integration WHERE id = :folder",
    "integration.removed": "UPDATE old_objects SET integration = NULL WHERE integration = :integration",
}
INTEGRATION_OF_GROUP = """
    WITH RECURSIVE above AS (
        SELECT * FROM old_objects WHERE id = :home
        UNION SELECT old_objects.* FROM old_objects JOIN above ON old_objects.id = above.parent)
    SELECT coalesce((SELECT max(integration) FROM above), (SELECT integration FROM owners WHERE resource = :group))"""
CUSTOMER_BY_PARTS = """
    SELECT groups.id, integration FROM groups JOIN old_exceptions ON group_id = groups.id AND folder = home
    WHERE home = :home AND slug = home || '.home.members'"""


def new_event(name: str, version: int, /, **payload: object) -> Event:
    return {"type": name, "schema": version, "payload": payload}


def in_new_format(database: Connection, command: list[Event]) -> Iterator[Event]:
    """Yields the events of a command, and after each event the fact for which it is a sign."""
    previous: Event = {}
    for event in command:
        if event["type"] == "installation.format_changed":
            database.execute("INSERT INTO format_change VALUES (?)", [event["offset"]])
        if database.execute("SELECT * FROM format_change").fetchone():
            yield event
            continue
        name, payload = event["type"], event["payload"]
        if name in FOLDER_STATEMENTS:
            database.execute(FOLDER_STATEMENTS[name], {"parent": None, **payload})
        yield upcast(database, event)
        if name == previous.get("type") == "credential.sessions_ended" and payload == previous["payload"]:
            yield from offboarding(database, payload["user"])
        for home in homes_with_changed_parts(database, name, payload):
            yield customer(database, home)
        previous = event


def upcast(database: Connection, event: Event) -> Event:
    name, payload = event["type"], event["payload"]
    if (name, event["schema"]) == ("group.created", 1):
        folder, separator, _ = payload["slug"].partition(".home.")
        is_in_home = separator and database.execute("SELECT * FROM old_objects WHERE id = ?", [folder]).fetchone()
        home = folder if is_in_home else None
        [integration] = database.execute(INTEGRATION_OF_GROUP, {"home": home, **payload}).fetchone()
        return new_event(name, 2, home=home, integration=integration, **payload)
    if (name, event["schema"]) == ("group.built_in_created", 1):
        if payload["group"] == ALL_PEOPLE:
            return new_event(name, 2, kind="all_people", **payload)
        service = UUID(int=UUID(payload["group"]).int ^ UUID_VERSION_BITS)
        return new_event(name, 2, kind="integration_users", integration=str(service), **payload)
    return event


def offboarding(database: Connection, user: str) -> Iterator[Event]:
    is_inactive = "SELECT * FROM users WHERE id = ? AND status IN ('suspended', 'awaiting_deletion')"
    if database.execute(is_inactive, [user]).fetchone():
        yield new_event("user.offboarded", 1, user=user)


def homes_with_changed_parts(database: Connection, name: str, payload: dict[str, Any]) -> list[str]:
    """Notes which groups are excepted from a ceiling that shuts everyone else out."""
    if name == "group.slug_changed":
        return [home for [home] in database.execute("SELECT home FROM groups WHERE id = :group", payload) if home]
    if name not in {"ceiling.set", "ceiling.removed"}:
        return []
    of_ceiling = "SELECT folder FROM old_exceptions WHERE ceiling = :ceiling"
    earlier = database.execute(of_ceiling, payload).fetchall()
    database.execute("DELETE FROM old_exceptions WHERE ceiling = :ceiling", payload)
    if name == "ceiling.set" and "permissions" not in payload and "binds" not in payload:
        rows = [(payload["ceiling"], payload["scope"].get("id"), group) for group in payload["excepts"]]
        database.executemany("INSERT INTO old_exceptions VALUES (?, ?, ?)", rows)
    return [folder for [folder] in {*earlier, *database.execute(of_ceiling, payload)}]


def customer(database: Connection, home: str) -> Event:
    if parts := database.execute(CUSTOMER_BY_PARTS, {"home": home}).fetchone():
        return new_event("customer.created", 1, home=home, members=parts[0], integration=parts[1])
    return new_event("customer.ended", 1, home=home)
