"""A row that its table marks as private has nothing from its parent."""

import asyncio

import pytest
from fastapi import FastAPI
from fastapi.testclient import TestClient

from charter_sdk import AsyncCharter, Charter, Denied, Invalid
from charter_sdk.fastapi import Guard, StoredRow

READ = "docs.doc.read"
TEAM = "folder:team"
PRIVATE_BY_ROW = {"plain": False, "just-committed": True, "shared": True}


@pytest.fixture(scope="module", autouse=True)
def team_of_lena(shared):
    shared.apply({"user": {"external_id": user}} for user in ["lena", "omar"])
    shared.create(TEAM, "folder:docs")
    shared.share(TEAM, "user:lena", role="viewer")
    shared.apply([{"object": {"type": "doc", "external_id": "shared", "parent": TEAM, "inherits": False}}])
    shared.share("doc:shared", "user:omar", role="viewer")


def test_private_row_that_charter_does_not_know_yet_is_denied(shared):
    assert shared.can("lena", READ, "doc:just-committed", parent=TEAM, private=False)
    assert not shared.can("lena", READ, "doc:just-committed", parent=TEAM, private=True)
    with pytest.raises(Denied):
        shared.require("lena", READ, "doc:just-committed", parent=TEAM, private=True)


def test_batch_judges_each_row_by_its_own_flag(shared):
    checks = [(READ, f"doc:{id}", TEAM, private) for id, private in PRIVATE_BY_ROW.items()]
    assert shared.can_each("lena", checks) == [True, False, False]
    assert shared.can_each("omar", checks) == [False, False, True]


def test_explanation_agrees_with_the_check(shared):
    assert shared.explain("omar", READ, "doc:shared", parent=TEAM, private=True)["decision"]["allowed"]
    assert not shared.explain("lena", READ, "doc:just-committed", parent=TEAM, private=True)["decision"]["allowed"]


@pytest.mark.parametrize(("flag", "is_allowed"), [(0, True), (None, True), (1, False)])
def test_flag_may_be_what_a_driver_returns_for_a_boolean(shared, flag, is_allowed):
    assert shared.can("lena", READ, "doc:just-committed", parent=TEAM, private=flag) == is_allowed


@pytest.mark.parametrize("flag", ["N", "false", "", b"\0", 2])
def test_flag_that_is_no_boolean_is_refused(shared, flag):
    with pytest.raises(Invalid) as refusal:
        shared.can("lena", READ, "doc:just-committed", parent=TEAM, private=flag)
    assert (refusal.value.code, refusal.value.field) == ("invalid_argument", "private")


def test_asynchronous_client_takes_the_flag_too(shared_server):
    async def run():
        async with AsyncCharter(shared_server.url, shared_server.token) as charter:
            assert await charter.can("omar", READ, "doc:shared", parent=TEAM, private=True)
            with pytest.raises(Denied):
                await charter.require("lena", READ, "doc:just-committed", parent=TEAM, private=True)
            explanation = await charter.explain("lena", READ, "doc:just-committed", parent=TEAM, private=True)
            assert not explanation["decision"]["allowed"]

    asyncio.run(run())


@pytest.mark.parametrize("kind", [Charter, AsyncCharter])
def test_guard_denies_a_private_row_that_charter_does_not_know_yet(shared_server, kind):
    def stored_row(id: str):
        return StoredRow(f"doc:{id}", TEAM, private=PRIVATE_BY_ROW[id])

    guard = Guard(kind(shared_server.url, shared_server.token), user=lambda user="": user)
    app = FastAPI()
    app.get("/{id}", dependencies=[guard.require_row(READ, stored_row)])(lambda: None)
    with TestClient(app) as browser:
        assert [browser.get(f"/{id}?user=lena").status_code for id in PRIVATE_BY_ROW] == [200, 403, 403]
        assert [browser.get(f"/{id}?user=omar").status_code for id in PRIVATE_BY_ROW] == [403, 403, 200]
