"""Creates the triggers that tell `charter application sync --follow` which user or team a transaction has changed."""

from django.apps import AppConfig
from django.db import connections
from django.db.models.signals import post_migrate, pre_migrate

MARKS = "CREATE TABLE IF NOT EXISTS charter_marks (id integer PRIMARY KEY AUTOINCREMENT, changed text)"

# For each table that sync.yaml reads, this selects the mark of a changed row.
MARK_BY_TABLE = {
    "auth_user": "'user:' || {row}.id",
    "tracker_team": "'team:' || {row}.id",
    "tracker_membership": "'team:' || {row}.team_id",
    "tracker_project": "'team:' || {row}.team_id",
    "tracker_issue": "'team:' || team_id FROM tracker_project WHERE id = {row}.project_id",
    "tracker_share": "'team:' || team_id FROM tracker_membership WHERE id = {row}.membership_id",
}
ROWS_BY_EVENT = {"insert": ["NEW"], "update": ["OLD", "NEW"], "delete": ["OLD"]}


def create_triggers(using: str, **_: object) -> None:
    with connections[using].cursor() as cursor:
        cursor.execute(MARKS)
        for table, mark in MARK_BY_TABLE.items():
            for event, rows in ROWS_BY_EVENT.items():
                body = "".join(f"INSERT INTO charter_marks (changed) SELECT {mark.format(row=row)};" for row in rows)
                cursor.execute(
                    f"CREATE TRIGGER IF NOT EXISTS {table}_{event} AFTER {event} ON {table} BEGIN {body} END"
                )


def drop_triggers(using: str, **_: object) -> None:
    with connections[using].cursor() as cursor:
        for table in MARK_BY_TABLE:
            for event in ROWS_BY_EVENT:
                cursor.execute(f"DROP TRIGGER IF EXISTS {table}_{event}")


class TrackerConfig(AppConfig):
    name = "tracker"

    def ready(self) -> None:
        # On SQLite, a migration replaces a table by a copy. That drops its triggers, and fails if another names it.
        pre_migrate.connect(drop_triggers, sender=self)
        post_migrate.connect(create_triggers, sender=self)
