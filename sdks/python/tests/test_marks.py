"""The wait for `charter application sync`. The example in Django tests it with the command itself."""

import sqlite3
import threading
from contextlib import closing

import pytest
from fastapi import Depends, FastAPI
from fastapi.responses import StreamingResponse
from fastapi.testclient import TestClient

from charter_sdk import Marks, NotInEffect
from charter_sdk.fastapi import WaitForSync


@pytest.fixture
def query(tmp_path):
    """The table has an earlier mark that stays, as another tenant's backlog does."""

    def query(statement):
        with closing(sqlite3.connect(tmp_path / "marks.db", isolation_level=None)) as connection:
            return connection.execute(statement).fetchall()

    query("CREATE TABLE charter_marks (id integer PRIMARY KEY AUTOINCREMENT, changed text)")
    query("INSERT INTO charter_marks (changed) VALUES ('team:1')")
    return query


@pytest.mark.parametrize("mark", ["'team:7'", "CAST('team:7' AS blob)", "'!team:7'", "NULL", "'!'", "'*'"])
def test_wait_fails_for_a_mark_that_stays(query, mark):
    marks = Marks(query, timeout=0.05)
    since = marks.newest()
    query(f"INSERT INTO charter_marks (changed) VALUES ({mark})")
    with pytest.raises(NotInEffect):
        marks.wait(since, only=["team:7"])


def test_marks_of_other_tenants_do_not_count(query):
    marks = Marks(query, timeout=0.05)
    marks.wait(marks.newest())
    query("INSERT INTO charter_marks (changed) VALUES ('!team:2')")
    marks.wait(0, only=["team:7"])
    with pytest.raises(NotInEffect, match="its log says why"):
        marks.wait(1)


@pytest.mark.parametrize("path", ["/plain", "/late", "/streamed"])
def test_fastapi_responds_when_the_mark_is_gone(query, path):
    def commit():
        query("INSERT INTO charter_marks (changed) VALUES ('team:7')")
        threading.Timer(0.1, query, ["DELETE FROM charter_marks WHERE id > 1"]).start()

    def session():
        yield
        commit()

    marks = Marks(query, timeout=30)
    app = FastAPI()
    app.add_middleware(WaitForSync, marks=marks)
    app.post("/plain", dependencies=[Depends(commit)])(lambda: 7)
    app.post("/late", dependencies=[Depends(session)])(lambda: 7)
    app.post("/streamed", dependencies=[Depends(commit)])(lambda: StreamingResponse(iter(["7", " "])))

    assert TestClient(app).post(path).json() == 7
    assert (marks.newest(), marks.failures) == (1, 0)


def test_fastapi_counts_a_failed_wait_and_still_responds(query):
    marks = Marks(query)
    app = FastAPI()
    app.add_middleware(WaitForSync, marks=marks)
    app.post("/")(lambda: query("INSERT INTO charter_marks (changed) VALUES ('!team:7')"))

    assert TestClient(app).post("/").is_success
    assert marks.failures == 1
