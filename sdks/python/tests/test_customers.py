import asyncio
import runpy
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from charter_sdk import AsyncCharter, Conflict, CustomerContent, NotFound

EXAMPLE = Path(__file__).parents[3] / "examples/customers"
READ = "docs.doc.read"


def new_customer(charter, key):
    charter.put_role("writer", ["docs.*"])
    charter.apply({"user": {"external_id": user}} for user in ["ann", "bob"])
    charter.create_customer(key, "folder:docs", administrator="ann", role="writer")


def test_story(capsys, monkeypatch):
    monkeypatch.syspath_prepend(EXAMPLE)
    runpy.run_path(str(EXAMPLE / "story.py"), run_name="__main__")
    assert capsys.readouterr().out == (EXAMPLE / "output.txt").read_text()


@pytest.fixture
def tracker(charter):
    with closing(sqlite3.connect(":memory:")) as database:
        yield runpy.run_path(str(EXAMPLE / "tracker.py"))["Tracker"](charter, database)


@pytest.mark.parametrize("charter_catalog", [EXAMPLE / "catalog.yaml"])
def test_with_100_000_tasks_charter_holds_only_the_containers_and_the_shared_tasks(charter, tracker):
    administrators = ["ann", "zoe"]
    charter.apply({"user": {"external_id": user}} for user in [*administrators, "gus"])
    organisations = {user: tracker.add_organisation(user, user) for user in administrators}
    projects = {tracker.add_project(user, organisations[user]): user for user in administrators[::-1] * 10}
    version = charter.version
    tasks = {user: [] for user in administrators}
    for project, user in projects.items():
        tasks[user] += tracker.add_tasks(user, project, [f"of {user}"] * 5000)
    assert charter.version == version

    charter.apply([{"member": {"group": "organisation:1/members", "user": "gus"}}])
    shared_tasks = tasks["ann"][::5000]
    for task in shared_tasks:
        tracker.share_task("ann", task, "user:gus", "writer")

    for name, ids in {"organisation": [1, 2], "project": list(projects), "task": shared_tasks}.items():
        assert sorted(int(row["external_id"]) for row in charter.objects(name)) == ids
    assert tracker.tasks("gus") == ["of ann"] * 10
    for user in administrators:
        assert tracker.tasks(user) == [f"of {user}"] * 50_000
        assert [reader for reader in [*administrators, "gus"] if tracker.may_read(reader, tasks[user][1])] == [user]


def test_leaver_is_out_even_if_the_heir_is_refused_and_no_repeated_call_brings_them_back(shared):
    new_customer(shared, "a/b c")
    shared.acting_for("ann").create("doc:own", "folder:a/b c")
    with pytest.raises(NotFound):
        shared.acting_for("bob").remove_member("a/b c", "ann", heir="bob")
    assert shared.can("ann", READ, "doc:own")
    with pytest.raises(Conflict):
        shared.remove_member("a/b c", "ann", heir="bob")
    new_customer(shared, "a/b c")
    assert not shared.can("ann", READ, "doc:own")

    shared.apply([{"member": {"group": "a/b c/members", "user": "bob"}}])
    shared.remove_member("a/b c", "ann", heir="bob")
    shared.apply([{"member": {"group": "a/b c/members", "user": "ann"}}])
    assert shared.can("bob", READ, "doc:own")
    assert not shared.can("ann", READ, "doc:own")


def test_interrupted_removal_keeps_the_ceiling_and_is_resumed(shared):
    new_customer(shared, "large")
    shared.create_customer("inner", "folder:large", administrator="ann", role="writer")
    shared.share("folder:large", "group:@users", role="viewer")
    for folder in ["large", "inner"]:
        keys = [f"{folder}{number}" for number in range(700)]
        shared.apply({"object": {"type": "doc", "external_id": key, "parent": f"folder:{folder}"}} for key in keys)
    assert shared.remove_customer("large", dry_run=True) == CustomerContent(1402, 2, 0)

    shared.apply(shared.request("GET", "homes/large/removal")["changes"])
    assert shared.can("ann", READ, "folder:large")
    assert not shared.can("bob", READ, "folder:large")
    assert 0 < shared.remove_customer("large").objects < 1402
    assert shared.remove_customer("large") == CustomerContent(0, 0, 0)


def test_asynchronous_client_has_the_same_calls(shared, shared_server):
    async def run():
        async with AsyncCharter(shared_server.url, shared_server.token) as charter:
            await charter.create_customer("later", "folder:docs", administrator="ann", role="writer")
            assert [group["slug"] async for group in charter.groups("later")] == ["later/members"]
            assert "ann" in [row["user"].get("external_id") async for row in charter.who_can(READ, "folder:later")]
            await charter.remove_member("later", "ann", heir="bob")
            assert "grant.revoked" in [entry["type"] async for entry in charter.history("later")]
            assert await charter.remove_customer("later") == CustomerContent(1, 1, 0)

    new_customer(shared, "first")
    asyncio.run(run())


def test_customer_whose_key_has_a_colon_is_still_a_folder(shared):
    new_customer(shared, "tenant:7")
    assert shared.can("ann", READ, "folder:tenant:7")
    assert shared.remove_customer("tenant:7") == CustomerContent(1, 1, 0)


def test_customer_may_keep_their_last_administrator(shared):
    shared.put_role("keeper", ["docs.*", "core.grant.manage"], name="Keeper")
    shared.apply([{"user": {"external_id": "kim"}}])
    shared.create_customer("kept", "folder:docs", administrator="kim", role="keeper", keep_administrator=True)
    kim = shared.acting_for("kim")
    with pytest.raises(Conflict) as refusal:
        kim.remove_access("folder:kept", "user:kim")
    assert refusal.value.code == "last_administrator"
    assert [(row["external_id"], row["keep_administrator"]) for row in kim.customers()] == [("kept", True)]
    assert shared.request("GET", "roles/keeper")["name"] == "Keeper"
