"""The example in Django in two processes, each with a server of its own. The next request sees each change."""

import os
import re
import shutil
import socket
import sqlite3
import subprocess
import sys
import time
from contextlib import ExitStack, closing
from pathlib import Path

import httpx
import pytest

from charter_sdk.testing import find_program

EXAMPLE = Path(__file__).parents[3] / "examples/django"
TRIES = 200
CSRF_TOKEN = "a" * 32
PASSWORD = "a long password for tests"
# Charter refuses this deny in the team 2, because it knows no such type.
REFUSED_DENY = """grants:
  - SELECT 'user:3' AS subject, 'deny' AS effect, 'tracker.issue.read' AS permissions, 'isue:1' AS scope, 2 AS container
"""
FILL_TABLES = """
from django.contrib.auth.models import User
from django.test import Client
from tracker.models import Membership, Project, Team, Issue

acme, zenith = Team.objects.create(name="Acme"), Team.objects.create(name="Zenith")
for name, team in [("ann", acme), ("bob", acme), ("zoe", zenith)]:
    user = User.objects.create(username=name)
    Membership.objects.create(team=team, user=user, role="admin")
    client = Client()
    client.force_login(user)
    print("session", client.cookies["sessionid"].value)
Issue.objects.create(project=Project.objects.create(team=acme, name="Website"), title="Typo")
"""


def free_address():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"127.0.0.1:{listener.getsockname()[1]}"


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not (result := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.01)
    return result


def answers(url):
    try:
        return not httpx.get(url).is_server_error
    except httpx.TransportError:
        return False


class Programs:
    """Runs programs in a copy of the example. All of them write to one log."""

    def __init__(self, stack, folder):
        self.stack = stack
        self.folder = folder
        self.variables = os.environ | {"TRACKER_SECRET_KEY": "the same in each process", "HOME": str(folder)}
        self.log = folder / "log"

    def run(self, *command, **variables):
        options = {"cwd": self.folder, "env": self.variables | variables, "capture_output": True, "text": True}
        result = subprocess.run(command, timeout=120, check=False, **options)
        assert result.returncode == 0, result.stderr
        return result.stdout

    def start(self, *command, **variables):
        log = self.stack.enter_context(self.log.open("a"))
        process = subprocess.Popen(command, cwd=self.folder, env=self.variables | variables, stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)


@pytest.fixture
def programs(tmp_path):
    shutil.copytree(EXAMPLE, tmp_path, dirs_exist_ok=True)
    with ExitStack() as stack:
        yield Programs(stack, tmp_path)


@pytest.fixture
def servers(programs, postgres_url):
    """Starts two servers with the example's application, and returns their URLs."""
    charter = find_program()
    settings = {"CHARTER_DATABASE_URL": postgres_url, "CHARTER_MIGRATION_URL": postgres_url}
    settings |= {"CHARTER_BACKUPS": "none", "CHARTER_WRAPPING_KEY_FILE": "none"}
    programs.run(charter, "system", "migrate", **settings)
    urls = []
    for name in ["first", "second"]:
        address = free_address()
        programs.start(charter, "serve", "--listen", address, CHARTER_DATA=name, **settings)
        urls.append(f"http://{address}")
        wait_until(lambda: answers(f"{urls[-1]}/readyz"))
        if name == "first":
            code = wait_until(lambda: re.search(r"setup code: *(\S+)", programs.log.read_text()))[1]
            account = {"username": "ada", "password": PASSWORD}
            httpx.post(f"{urls[0]}/api/v1/setup", json=account | {"code": code}).raise_for_status()
            secret = httpx.post(f"{urls[0]}/api/v1/session", json=account).json()["secret"]
    programs.variables["CHARTER_SERVER"] = urls[0]
    create = ["application", "create", "tracker", "--folder", "tracker", "--catalog", "catalog.yaml"]
    programs.variables["CHARTER_TOKEN"] = programs.run(charter, *create, CHARTER_TOKEN=secret).strip()
    return urls


def test_next_request_in_another_process_sees_a_new_private_issue_and_a_removal(programs, servers):
    file = programs.folder / "sync.yaml"
    file.write_text(file.read_text().replace("grants:\n", REFUSED_DENY))
    manage = [sys.executable, "manage.py"]
    programs.run(*manage, "migrate")
    ann, bob, _ = re.findall(r"session (\w+)", programs.run(*manage, "shell", "--command", FILL_TABLES))
    programs.start(find_program(), "application", "sync", "sync.yaml", "--follow")
    first, second = addresses = [free_address(), free_address()]
    for address, server in zip(addresses, servers, strict=True):
        programs.start(*manage, "runserver", "--noreload", address, CHARTER_SERVER=server)
    wait_until(lambda: all(answers(f"http://{address}/issues") for address in addresses))
    wait_until(lambda: "everything was compared" in programs.log.read_text())
    assert "isue" in programs.log.read_text()
    client = programs.stack.enter_context(httpx.Client())
    database = programs.stack.enter_context(closing(sqlite3.connect(programs.folder / "tracker.db", timeout=30)))

    def send(session, method, url, **fields):
        headers = {"Cookie": f"sessionid={session}; csrftoken={CSRF_TOKEN}", "X-CSRFToken": CSRF_TOKEN}
        return client.request(method, f"http://{url}", headers=headers, data=fields)

    for _ in range(TRIES):
        created = send(bob, "POST", f"{first}/projects/1/issues", title="Leak", private="on")
        assert send(bob, "GET", f"{second}/issues/{created.json()['id']}").status_code == 200

        assert send(ann, "POST", f"{first}/teams/1/members/bob/remove").status_code == 204
        assert send(bob, "GET", f"{second}/issues/1").status_code == 404

        with database:
            database.execute("INSERT INTO tracker_membership (team_id, user_id, role) VALUES (1, 2, 'writer')")
        wait_until(lambda: database.execute("SELECT 1 FROM charter_marks WHERE changed = 'team:1'").fetchall() == [])
        first, second = second, first
    assert "A response is sent although" not in programs.log.read_text()
