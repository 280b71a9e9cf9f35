import os
import runpy
from pathlib import Path

import pytest
from fastapi.testclient import TestClient

from database import temporary_schema


@pytest.fixture
def browser(charter_server, monkeypatch):
    with temporary_schema(os.environ["DATABASE_URL"]) as database_url:
        monkeypatch.setenv("DATABASE_URL", database_url)
        monkeypatch.setenv("CHARTER_URL", charter_server.url)
        monkeypatch.setenv("CHARTER_TOKEN", charter_server.token)
        app = runpy.run_path(str(Path(__file__).with_name("app.py")))["app"]
        with TestClient(app) as browser:
            yield browser


def test_viewer_reads_what_is_shared_and_changes_nothing(browser):
    browser.post("/sign-in", data={"name": "alice"})
    folder = browser.post("/folders", data={"name": "Team"}).url.path.removeprefix("/folder/")
    plan = browser.post("/docs", data={"title": "Plan", "folder": folder}).url.path
    salaries = browser.post("/docs", data={"title": "Salaries", "folder": folder}).url.path
    browser.post(f"{plan}/share", data={"name": "bob", "role": "viewer"})

    listed = browser.post("/sign-in", data={"name": "bob"}).text
    assert "Plan" in listed and "Salaries" not in listed
    assert browser.get(plan).status_code == 200
    assert browser.get(salaries).status_code == 403
    assert browser.post(plan, data={"title": "Mine"}).status_code == 403
    assert browser.post(f"{plan}/share", data={"name": "bob", "role": "editor"}).status_code == 403
