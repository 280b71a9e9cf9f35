"""Settings for development."""

import os
import secrets
import tempfile
from pathlib import Path

FOLDER = Path(__file__).parents[1]

CHARTER_URL = os.environ.get("CHARTER_SERVER", "")
CHARTER_TOKEN = os.environ.get("CHARTER_TOKEN", "")

DEBUG = True
SECRET_KEY = os.environ.get("TRACKER_SECRET_KEY", secrets.token_hex())
ROOT_URLCONF = "tracker.views"
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions", "tracker"]
MIDDLEWARE = [
    "charter_sdk.django.WaitForSync",
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "django.contrib.auth.middleware.LoginRequiredMiddleware",
    "tracker.access.OutageMiddleware",
]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.sqlite3",
        "NAME": FOLDER / "tracker.db",
        # `charter application sync` reads and writes the same file.
        "OPTIONS": {"init_command": "PRAGMA journal_mode = WAL", "transaction_mode": "IMMEDIATE", "timeout": 30},
        # The command is another process, which can't read a database in memory.
        "TEST": {"NAME": Path(tempfile.gettempdir(), f"tracker-test-{secrets.token_hex(8)}.db")},
    }
}
