"""Keeps Charter's users, groups, members, customers and grants in the SQLite database charter.db.

It needs consumer.py and old_logs.py beside it, and the same variables as consumer.py.
"""

import json
import sqlite3
import sys
from collections import defaultdict
from typing import Any

import consumer
import old_logs
from consumer import Event, Position

TABLES = """
CREATE TABLE IF NOT EXISTS position (log_id, offset, hash);
CREATE TABLE IF NOT EXISTS users (id PRIMARY KEY, kind, status, status_before_deletion, has_left DEFAULT false);
CREATE TABLE IF NOT EXISTS owners (resource PRIMARY KEY, integration);
CREATE TABLE IF NOT EXISTS groups (id PRIMARY KEY, slug, name, home, integration, built_in);
CREATE TABLE IF NOT EXISTS memberships (group_id, user_id, PRIMARY KEY (group_id, user_id));
CREATE TABLE IF NOT EXISTS customers (home PRIMARY KEY, members, integration);
CREATE TABLE IF NOT EXISTS grants (
    id PRIMARY KEY, subject_kind, subject_id, role, permissions, object, effect, not_before, expires_at, affects,
    child_types
);
-- No event adds a member to a built-in group. Its members are the active people of its integration, or of none.
CREATE VIEW IF NOT EXISTS members AS
    SELECT group_id, user_id FROM memberships
    UNION ALL
    SELECT groups.id, users.id FROM groups, users LEFT JOIN owners ON owners.resource = users.id
    WHERE groups.built_in IS NOT NULL AND groups.integration IS owners.integration
        AND users.kind = 'person' AND users.status = 'active';
"""

# The statement for each type and version. Its parameters are the members of the payload, and are null if absent.
STATEMENTS: dict[tuple[str, int], str | None] = {
    ("user.invited", 1): "INSERT INTO users (id, kind, status) VALUES (:user, :kind, 'invited')",
    ("user.registered", 1): "REPLACE INTO users (id, kind, status) VALUES (:user, :kind, 'active')",
    ("user.profile_changed", 1): "UPDATE users SET kind = :kind WHERE id = :user",
    ("user.suspended", 1): "UPDATE users SET status = 'suspended' WHERE id = :user",
    ("user.reactivated", 1): "UPDATE users SET status = 'active', has_left = false WHERE id = :user",
    ("user.offboarded", 1): "UPDATE users SET has_left = true WHERE id = :user",
    ("user.deletion_scheduled", 1): """
        UPDATE users SET status = 'awaiting_deletion', status_before_deletion = status WHERE id = :user""",
    ("user.deletion_cancelled", 1): """
        UPDATE users SET status = status_before_deletion, has_left = has_left AND status_before_deletion = 'suspended'
        WHERE id = :user""",
    ("user.erased", 1): "DELETE FROM users WHERE id = :user",
    ("user.suspended_again", 1): None,
    ("user.handed_over", 1): None,
    ("group.created", 2): "INSERT INTO groups VALUES (:group, :slug, :name, :home, :integration, NULL)",
    ("group.built_in_created", 2): "INSERT INTO groups VALUES (:group, NULL, :name, NULL, :integration, :kind)",
    ("group.renamed", 1): "UPDATE groups SET name = :name WHERE id = :group",
    ("group.slug_changed", 1): "UPDATE groups SET slug = :slug WHERE id = :group",
    ("group.external_id_changed", 1): None,
    ("group.deleted", 1): "DELETE FROM groups WHERE id = :group",
    ("group.member_added", 1): "INSERT INTO memberships VALUES (:group, :user)",
    ("group.member_removed", 1): "DELETE FROM memberships WHERE group_id = :group AND user_id = :user",
    ("customer.created", 1): "REPLACE INTO customers VALUES (:home, :members, :integration)",
    ("customer.ended", 1): "DELETE FROM customers WHERE home = :home",
    ("grant.issued", 1): """
        INSERT INTO grants VALUES (
            :grant, json_extract(:subject, '$.kind'), json_extract(:subject, '$.id'), json_extract(:content, '$.role'),
            json_extract(:content, '$.keys'), json_extract(:scope, '$.id'), :effect, :not_before, :expires_at,
            coalesce(:affects, 'all'), coalesce(:child_types, 'all'))""",
    ("grant.keys_removed", 1): """
        UPDATE grants SET permissions = (
            SELECT json_group_array(value) FROM json_each(permissions)
            WHERE value NOT IN (SELECT value FROM json_each(:keys)))
        WHERE id = :grant""",
    ("grant.revoked", 1): "DELETE FROM grants WHERE id = :grant",
    ("grant.ended", 1): "DELETE FROM grants WHERE id = :grant",
    ("grant.expired", 1): "DELETE FROM grants WHERE id = :grant",
    ("integration.resource_added", 1): "INSERT INTO owners VALUES (json_extract(:resource, '$.id'), :integration)",
    ("installation.created", 1): None,
    ("installation.format_changed", 1): None,
}
KEPT_AREAS = {"user", "group", "customer", "grant", "installation"}
KEPT_TYPES = {name for name, _ in STATEMENTS}


def parameters_of(payload: dict[str, Any]) -> dict[str, Any]:
    """Returns the members of a payload, with objects and lists as JSON."""
    members = {name: json.dumps(value) if isinstance(value, dict | list) else value for name, value in payload.items()}
    return defaultdict(lambda: None, members)


class Projection:
    def __init__(self) -> None:
        self.database = sqlite3.connect("charter.db")
        self.database.executescript(TABLES + old_logs.TABLES)

    def position(self) -> Position | None:
        row = self.database.execute("SELECT log_id, offset, hash FROM position").fetchone()
        return Position(*row) if row else None

    def handle(self, command: list[Event], position: Position) -> None:
        """Stores a command together with its position, so that no event is applied twice after a crash."""
        with self.database:
            for event in old_logs.in_new_format(self.database, command):
                self.apply(event["type"], event["schema"], event["payload"])
            self.database.execute("DELETE FROM position")
            self.database.execute("INSERT INTO position VALUES (?, ?, ?)", position)

    def apply(self, name: str, version: int, payload: dict[str, Any]) -> None:
        if name.split(".", maxsplit=1)[0] not in KEPT_AREAS and name not in KEPT_TYPES:
            return
        # Stop at an unknown event, because it could take access away.
        if (name, version) not in STATEMENTS:
            sys.exit(f"this program does not know version {version} of {name}: see Charter's changelog")
        if statement := STATEMENTS[name, version]:
            self.database.execute(statement, parameters_of(payload))


if __name__ == "__main__":
    consumer.run(Projection())
