"""Has `charter application sync` install its triggers after each migration."""

import os
import subprocess

from django.apps import AppConfig
from django.conf import settings
from django.db import connections
from django.db.models.signals import post_migrate, pre_migrate

from charter_sdk.testing import find_program


def create_triggers(using: str, **_: object) -> None:
    database = {"CHARTER_SYNC_DATABASE": f"sqlite:{connections[using].settings_dict['NAME']}"}
    file = str(settings.FOLDER / "sync.yaml")
    command = [find_program(), "--quiet", "application", "sync", file, "--install-triggers"]
    subprocess.run(command, env=os.environ | database, check=True)


def drop_triggers(using: str, **_: object) -> None:
    with connections[using].cursor() as cursor:
        cursor.execute("SELECT name FROM sqlite_master WHERE type = 'trigger' AND name GLOB 'charter_marks_*'")
        for (name,) in cursor.fetchall():
            cursor.execute(f"DROP TRIGGER {name}")


class TrackerConfig(AppConfig):
    name = "tracker"

    def ready(self) -> None:
        # On SQLite, a migration replaces a table by a copy. That drops its triggers, and fails if another names it.
        pre_migrate.connect(drop_triggers, sender=self)
        post_migrate.connect(create_triggers, sender=self)
