import asyncio
import runpy
from pathlib import Path

import pytest

from charter_sdk import AsyncCharter, Conflict, CustomerContent, NotFound, _customers, _pending

EXAMPLE = Path(__file__).parents[3] / "examples/customers"
READ = "docs.doc.read"


def new_customer(charter, key):
    charter.put_role("writer", ["docs.*"])
    charter.apply({"user": {"external_id": user}} for user in ["ann", "bob"])
    charter.create_customer(key, "folder:docs", administrator="ann", role="writer")


def test_story(capsys):
    runpy.run_path(str(EXAMPLE / "story.py"), run_name="__main__")
    assert capsys.readouterr().out == (EXAMPLE / "output.txt").read_text()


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

    shared.apply(shared._send(_customers.removal("large")).changes)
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


def test_membership_that_waits_in_the_outbox_does_not_bring_a_leaver_back():
    elsewhere = _customers.membership("zenith", "bob")
    pending = [_customers.membership("acme", "bob"), elsewhere]
    assert _pending.without(pending, [_customers.leaver("acme", "bob", "ann")]) == [elsewhere]
