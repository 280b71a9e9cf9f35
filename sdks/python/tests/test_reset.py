"""Tests share one server, and each gets an empty application although their ids repeat."""

import subprocess
import sys
from dataclasses import replace

import pytest

from charter_sdk import Charter
from charter_sdk.testing import dev_server

READ = "docs.doc.read"
CHOSEN_TOKEN = "token-of-the-tests"


def sign_up(charter):
    """Creates the same ids each time, as the tables of a new test do."""
    items = [{"user": {"external_id": user}} for user in ["1", "2"]]
    items += [{"role": {"slug": "viewer", "permissions": [READ]}}]
    items += [{"customer": {"external_id": "1", "parent": "folder:docs"}}]
    items += [{"member": {"customer": "folder:1", "user": "1"}}]
    items += [{"object": {"type": "doc", "external_id": "1", "parent": "folder:1"}}]
    assert {result.outcome for result in charter.apply(items)} == {"created"}


def test_repeated_ids_inherit_nothing_and_the_client_keeps_working(charter_catalog):
    with (
        dev_server(charter_catalog, f"--application-token={CHOSEN_TOKEN}") as server,
        Charter(server.url, CHOSEN_TOKEN) as charter,
    ):
        for _ in range(3):
            sign_up(charter)
            assert not charter.can("1", READ, "doc:1")
            charter.share("doc:1", "user:1", role="viewer")
            assert charter.can("1", READ, "doc:1")
            # A user who awaits deletion must not block the same id either.
            charter.apply([{"user": {"external_id": "2"}, "remove": True}])

            server.reset()
            assert [*charter.users(), *charter.customers(), *charter.roles(), *charter.objects("doc")] == []


def test_refused_reset_is_an_error(shared, shared_server):
    shared.apply([{"user": {"external_id": "kept"}}])
    with pytest.raises(RuntimeError, match="did not reset the application: 401"):
        replace(shared_server, token="token-of-another-server").reset()
    assert [user["external_id"] for user in shared.users()] == ["kept"]


TESTS_WITH_THE_SAME_IDS = """
import pytest

@pytest.mark.parametrize("round", range(3))
def test_new_user(charter, charter_server, round):
    print(f"\\nThe password is {charter_server.admin_password}")
    assert list(charter.users()) == []
    charter.apply([{"user": {"external_id": "1"}}])
"""


@pytest.mark.parametrize(("settings", "server_count"), [("", 3), ("charter_reset = true", 1)])
def test_fixtures_share_a_server_only_if_asked(charter_catalog, tmp_path, settings, server_count):
    (tmp_path / "pytest.ini").write_text(f"[pytest]\ncharter_catalog = {charter_catalog}\n{settings}")
    (tmp_path / "test_users.py").write_text(TESTS_WITH_THE_SAME_IDS)
    command = [sys.executable, "-m", "pytest", "-p", "charter_sdk.pytest_plugin", "--capture=no"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=300)
    assert "3 passed" in result.stdout, result.stdout + result.stderr
    assert len({line for line in result.stdout.splitlines() if line.startswith("The password is")}) == server_count
