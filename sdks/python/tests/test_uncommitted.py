"""Charter sees the rows of a test that never commits."""

import asyncio
import os
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest

from charter_sdk import AsyncCharter, Charter
from charter_sdk.uncommitted import synced_rows

READ = "docs.doc.read"
TABLES = [
    "CREATE TABLE people (id integer, active boolean)",
    "CREATE TABLE papers (id integer, private boolean)",
    "CREATE TABLE readers (paper integer, person integer, permission varchar(99), until timestamp NULL)",
]
FILE = """
database: postgres://not-used
users: SELECT id AS external_id, active FROM people
objects:
  doc: SELECT id AS external_id, NOT private AS inherits FROM papers
grants:
  - |
    SELECT 'user:' || person AS subject, 'doc:' || paper AS scope, permission AS permissions, until AS expires_at
    FROM readers WHERE permission LIKE 'docs.%'
tables:
  people: {user: id}
"""


@pytest.fixture(scope="module")
def file(tmp_path_factory, list_engines):
    for engine in list_engines.values():
        with engine.begin() as connection:
            for statement in TABLES:
                connection.exec_driver_sql(statement)
    file = tmp_path_factory.mktemp("sync") / "sync.yaml"
    file.write_text(FILE)
    return file


@pytest.fixture
def execute(list_engine, shared_server, file):
    """Runs a statement in a transaction that is rolled back after the test."""
    with closing(list_engine.raw_connection()) as connection, synced_rows(shared_server, file, connection):
        yield lambda statement: connection.cursor().execute(statement)


@pytest.fixture
def client(shared_server):
    with Charter(shared_server.url, shared_server.token) as client:
        yield client


def add_reader(execute, permission=READ):
    execute("INSERT INTO people VALUES (1, true)")
    execute("INSERT INTO papers VALUES (7, true)")
    execute(f"INSERT INTO readers VALUES (7, 1, '{permission}', '2037-01-01 00:00:00')")


def test_each_call_sees_the_rows_of_its_moment(execute, client):
    assert not client.can("1", READ, "doc:7")
    add_reader(execute)
    assert client.can("1", READ, "doc:7")
    assert [grant["expires_at"][:10] for grant in client.grants("doc:7")] == ["2037-01-01"]

    execute("UPDATE people SET active = false")
    assert not client.can("1", READ, "doc:7")
    execute("UPDATE people SET active = true")
    assert client.filter("1", READ, "doc", parent_types=[]).allow == {"7"}

    for table in ["readers", "papers", "people"]:
        execute(f"DELETE FROM {table}")
    assert not client.can("1", READ, "doc:7")
    add_reader(execute)
    assert client.can("1", READ, "doc:7")


def test_row_that_sync_refuses_fails_every_call(execute, client):
    add_reader(execute, "docs.doc.mistyped")
    for _ in range(2):
        with pytest.raises(RuntimeError, match="unknown_permission"):
            client.can("1", READ, "doc:7")


def test_asynchronous_client_sees_the_rows_too(execute, shared_server):
    async def can_read():
        async with AsyncCharter(shared_server.url, shared_server.token) as client:
            return await client.can("1", READ, "doc:7")

    add_reader(execute)
    assert asyncio.run(can_read())


def test_fixture_reads_the_file_and_the_connection_of_the_project(tmp_path, charter_catalog):
    (tmp_path / "catalog.yaml").write_text(charter_catalog.read_text())
    (tmp_path / "sync.yaml").write_text("users: SELECT id AS external_id FROM people")
    (tmp_path / "test_project.py").write_text(
        """
import sqlite3

import pytest


@pytest.fixture
def charter_connection():
    return sqlite3.connect(":memory:")


def test_user_is_known(charter, charter_connection, charter_rows):
    charter_connection.execute("CREATE TABLE people AS SELECT 17 AS id")
    assert [user["external_id"] for user in charter.users()] == ["17"]
"""
    )
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "-p", "charter_sdk.pytest_plugin"]
    variables = os.environ | {"CHARTER_PROGRAM": str(Path(os.environ["CHARTER_PROGRAM"]).resolve())}
    result = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, timeout=120)
    assert "1 passed" in result.stdout, result.stdout + result.stderr
