from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from uuid import uuid4

import pytest
import sqlalchemy as sa

from charter_sdk import Charter, Invalid, Unavailable
from charter_sdk.outbox import EntryRefused, Outbox


@pytest.fixture
def outbox(engine):
    outbox = Outbox(sa.MetaData())
    outbox.table.create(engine)
    yield outbox
    outbox.table.drop(engine)


@pytest.fixture
def key():
    return f"doc-{uuid4()}"


def doc(key, **members):
    return {"object": {"type": "doc", "external_id": key, "parent": "folder:docs", **members}}


def store(engine, outbox, *items):
    with engine.begin() as connection:
        for item in items:
            connection.execute(outbox.add([item]))


def name_of(charter, key):
    return next((row["name"] for row in charter.objects("doc") if row["external_id"] == key), None)


def test_only_committed_entries_are_sent(engine, outbox, shared, key):
    store(engine, outbox, doc(key, name="committed"))
    with engine.connect() as connection:
        connection.execute(outbox.add([doc(key, name="rolled back")]))
    assert name_of(shared, key) is None
    assert outbox.send(engine, shared) == 1
    assert name_of(shared, key) == "committed"
    assert outbox.send(engine, shared) == 0


def test_entries_outlast_an_outage(engine, outbox, shared, key, closed_url):
    store(engine, outbox, doc(key, name="first"), doc(key, name="second"))
    with pytest.raises(Unavailable):
        outbox.send(engine, Charter(closed_url, "token", retries=0))
    assert outbox.send(engine, shared, limit=1) == 1
    assert name_of(shared, key) == "first"
    assert outbox.send(engine, shared) == 1
    assert name_of(shared, key) == "second"


def test_entry_that_arrives_again_does_not_undo_a_later_one(engine, outbox, shared, key):
    store(engine, outbox, doc(key, name="first"), doc(key, name="second"))
    with engine.connect() as connection:
        first = connection.execute(outbox.table.select().order_by(outbox.table.c.id)).first()
    outbox.send(engine, shared)
    with engine.begin() as connection:
        connection.execute(outbox.table.insert().values(first._asdict()))
    assert outbox.send(engine, shared) == 1
    assert name_of(shared, key) == "second"


@pytest.fixture
def plan(shared, key):
    """A document of alice that bob may view."""
    shared.apply([*({"user": {"external_id": name}} for name in ["alice", "bob", "carol"]), doc(key, owner="alice")])
    shared.share(f"doc:{key}", "user:bob", role="viewer")
    return f"doc:{key}"


def share(plan, user, **members):
    return {"grant": {"subject": f"user:{user}", "scope": plan, "role": "viewer", **members}}


def unshare(plan, user):
    return share(plan, user) | {"remove": True}


def readers(charter, plan):
    return {user for user in ["bob", "carol"] if charter.can(user, "docs.doc.read", plan)}


def test_share_that_has_ended_holds_back_no_revocation(engine, outbox, shared, plan):
    store(engine, outbox, share(plan, "carol", expires_at="2001-01-01T00:00:00Z"), unshare(plan, "bob"))
    assert outbox.send(engine, shared) == 2
    assert readers(shared, plan) == set()


def test_refused_share_is_set_aside_and_never_sent_again(engine, outbox, shared, plan, key, caplog):
    with engine.begin() as connection:
        connection.execute(outbox.add([share(plan, key), unshare(plan, "bob")]))
    assert outbox.send(engine, shared) == 0
    assert readers(shared, plan) == set()
    (item,) = outbox.set_aside(engine)
    assert (item.change, item.code) == (share(plan, key), "not_found")
    assert "set aside" in caplog.text

    shared.apply([{"user": {"external_id": key}}])
    assert outbox.send(engine, shared) == 0
    assert not shared.can(key, "docs.doc.read", plan)
    with engine.begin() as connection:
        connection.execute(outbox.discard(item.entry))
    assert outbox.set_aside(engine) == []


def test_guards_judge_the_user_of_an_entry(engine, outbox, shared, plan):
    with engine.begin() as connection:
        connection.execute(outbox.add([share(plan, "carol")], acting_for="bob"))
        connection.execute(outbox.add([unshare(plan, "bob")], acting_for="alice"))
    assert outbox.send(engine, shared) == 1
    assert readers(shared, plan) == set()
    assert [(item.user, item.code) for item in outbox.set_aside(engine)] == [("bob", "forbidden")]


def test_refused_removal_stays_pending_and_later_entries_pass_it(engine, outbox, shared, plan):
    with engine.begin() as connection:
        connection.execute(outbox.add([unshare(plan, "bob")], acting_for="carol"))
    store(engine, outbox, share(plan, "carol"))
    for _ in range(2):
        with pytest.raises(EntryRefused) as refusal:
            outbox.send(engine, shared)
        assert readers(shared, plan) == {"bob", "carol"}
    assert refusal.value.error.code == "forbidden"

    shared.share(plan, "user:carol", permissions=["core.grant.manage"])
    assert outbox.send(engine, shared) == 1
    assert readers(shared, plan) == {"carol"}


def test_later_item_about_the_same_grant_replaces_a_pending_removal(engine, outbox, shared, plan):
    with engine.begin() as connection:
        connection.execute(outbox.add([unshare(plan, "bob")], acting_for="carol"))
    store(engine, outbox, share(plan, "bob", effect="allow"))
    assert outbox.send(engine, shared) == 1
    shared.share(plan, "user:carol", permissions=["docs.doc.read", "core.grant.manage"])
    assert outbox.send(engine, shared) == 0
    assert "bob" in readers(shared, plan)


def test_refused_move_stays_pending_without_undoing_a_later_name(engine, outbox, shared, plan, key):
    renamed = {"object": {"type": "doc", "external_id": key, "name": "later"}}
    store(engine, outbox, doc(key, parent=f"folder:{key}", name="earlier"), renamed)
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)
    shared.create(f"folder:{key}", "folder:docs")
    assert outbox.send(engine, shared) == 1
    (row,) = (row for row in shared.objects("doc") if row["external_id"] == key)
    assert (row["name"], row["parent"]["external_id"]) == ("later", key)


def test_pending_end_of_a_share_does_not_restore_it_after_a_revocation(engine, outbox, shared, plan):
    with engine.begin() as connection:
        connection.execute(outbox.add([share(plan, "bob", expires_at="2099-01-01T00:00:00Z")], acting_for="carol"))
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)
    shared.unshare(plan, "user:bob", role="viewer")
    shared.share(plan, "user:carol", permissions=["docs.doc.read", "core.grant.manage"])
    assert outbox.send(engine, shared) == 0
    assert readers(shared, plan) == {"carol"}


def leaver_item(home):
    return {"leaver": {"home": home, "user": "bob", "heir": "carol"}}


def removal_of_member(home):
    return {"member": {"customer": home, "user": "bob", "heir": "carol"}, "remove": True}


@pytest.mark.parametrize("leaving", [leaver_item, removal_of_member])
def test_leaver_with_a_refused_heir_stays_pending(engine, outbox, shared, plan, key, leaving):
    home = f"folder:{key}"
    shared.create_customer(key, "folder:docs", administrator="bob", role="viewer")
    shared.apply([doc(f"{key}-own", parent=home, owner="bob")])
    leaver = leaving(home)
    store(engine, outbox, leaver)
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)
    shared.apply([{"member": {"group": f"{key}/members", "user": "carol"}}])
    assert outbox.send(engine, shared) == 1
    assert readers(shared, f"doc:{key}-own") == {"carol"}

    shared.remove_customer(key)
    store(engine, outbox, leaver)
    outbox.send(engine, shared)
    assert [item.change for item in outbox.set_aside(engine)] == ([leaver] if "leaver" in leaver else [])


def test_member_who_left_is_cleaned_up_by_the_application_once_the_heir_is_accepted(engine, outbox, shared, plan, key):
    home = f"folder:{key}"
    shared.create_customer(key, "folder:docs", administrator="bob", role="viewer")
    shared.apply([doc(f"{key}-own", parent=home, owner="bob")])
    with engine.begin() as connection:
        connection.execute(outbox.add([removal_of_member(home)], acting_for="bob"))
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)
    assert readers(shared, f"doc:{key}-own") == set()
    shared.apply([{"member": {"customer": home, "user": "carol"}}])
    assert outbox.send(engine, shared) == 1
    assert readers(shared, f"doc:{key}-own") == {"carol"}


def test_refused_change_of_a_role_stays_pending_until_a_later_item_replaces_it(engine, outbox, shared, key):
    shared.put_role(key, ["docs.*"])
    store(engine, outbox, {"role": {"slug": key, "permissions": ["docs.doc.raed"]}})
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)
    store(engine, outbox, {"role": {"slug": key, "permissions": ["docs.doc.read"]}})
    assert outbox.send(engine, shared) == 1
    assert shared.request("GET", f"roles/{key}")["permissions"] == ["docs.doc.read"]


@pytest.mark.parametrize(("removal", "later"), [({}, {"display_name": "Later"}), ({"erase": True}, {"active": True})])
def test_pending_removal_of_a_user_outlasts_an_item_that_would_not_restore_them(engine, outbox, shared, removal, later):
    key = uuid4().hex
    user = {"external_id": key}
    shared.apply([{"user": user}, doc(key, owner=key)])
    store(engine, outbox, {"user": user | removal, "remove": True}, {"user": user | later})
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)
    shared.apply([doc(key) | {"remove": True}])
    assert outbox.send(engine, shared) == 1


def test_pending_entry_can_be_discarded(engine, outbox, shared, plan):
    store(engine, outbox, {"user": {"external_id": "alice"}, "remove": True})
    with pytest.raises(EntryRefused) as refusal:
        outbox.send(engine, shared)
    with engine.begin() as connection:
        connection.execute(outbox.discard(refusal.value.entry))
    assert outbox.send(engine, shared) == 0


def test_entry_that_is_too_large_for_one_request_is_sent_in_parts(engine, outbox, shared, plan):
    repeated = {"grant": {"subject": "user:bob", "scope": plan, "permissions": ["docs.doc.read"] * 70}, "remove": True}
    with engine.begin() as connection:
        connection.execute(outbox.add([repeated] * 999 + [unshare(plan, "bob")]))
    assert outbox.send(engine, shared) == 1
    assert readers(shared, plan) == set()


def test_several_senders_keep_the_order(engine, outbox, shared, key):
    # Each folder is in the one before it, so an entry that overtakes is refused.
    parents = ["docs", *(f"{key}-{number}" for number in range(29))]
    folders = [doc(f"{key}-{number}", type="folder", parent=f"folder:{it}") for number, it in enumerate(parents)]
    store(engine, outbox, *folders)
    with ThreadPoolExecutor(3) as workers:
        assert sum(workers.map(lambda _: outbox.send(engine, shared), range(3))) == 30


@pytest.mark.parametrize("count", [0, 1001])
def test_entry_that_no_request_can_carry_is_refused(count):
    with pytest.raises(Invalid):
        Outbox(sa.MetaData()).add([doc("plan")] * count)


def test_unknown_member_does_not_hold_back_the_removal_of_another(engine, outbox, shared, key, plan):
    shared.apply([{"group": {"slug": key, "members": ["carol"]}}])
    shared.share(plan, f"group:{key}", role="viewer")
    store(engine, outbox, {"group": {"slug": key, "name": "x" * 200, "members": ["nobody", "alice", "no one"]}})

    assert outbox.send(engine, shared) == 0

    assert [user["external_id"] for user in shared.members(key)] == ["alice"]
    members = [it.change["member"]["user"] for it in outbox.set_aside(engine) if "member" in it.change]
    assert members == ["nobody", "no one"]


def test_refused_username_does_not_hold_back_a_suspension(engine, outbox, shared, key, plan):
    shared.apply([{"user": {"external_id": key}}])
    shared.share(plan, f"user:{key}", role="viewer")
    store(engine, outbox, {"user": {"external_id": key, "username": "No Username", "active": False}})

    outbox.send(engine, shared)

    assert not shared.can(key, "docs.doc.read", plan)
    assert len(outbox.set_aside(engine)) == 1


def test_pending_role_is_not_given_after_it_was_revoked(engine, outbox, shared, key, plan):
    access = {"subject": "user:bob", "scope": plan, "role": key}
    store(engine, outbox, {"access": access}, {"access": access | {"subject": "user:carol"}})
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)
    assert [it.change["access"]["subject"] for it in outbox.set_aside(engine)] == ["user:carol"]

    # The application revokes the role while an item that would give it is still refused, here for its end.
    shared.put_role(key, ["docs.doc.read"])
    store(engine, outbox, {"access": access | {"expires_at": "soon"}}, {"grant": access, "remove": True})
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)
    outbox.send(engine, shared)

    assert not shared.can("bob", "docs.doc.read", plan)


@pytest.mark.parametrize("limit", ["deny", "ceiling"])
@pytest.mark.parametrize("kind", ["member", "group"])
def test_refused_membership_that_limits_its_user_stays_pending(engine, outbox, shared, key, plan, kind, limit):
    memberships = {"member": {"group": key, "user": key}, "group": {"slug": key, "members": [key]}}
    terms = {"scope": "folder:docs", "permissions": ["docs.doc.read"]}
    limits = {
        "deny": {"grant": terms | {"subject": f"group:{key}", "scope": plan, "effect": "deny"}},
        "ceiling": {"ceiling": terms | {"slug": key, "binds": [key]}},
    }
    with engine.begin() as connection:
        connection.execute(outbox.add([{"group": {"slug": key}}, {kind: memberships[kind]}, limits[limit]]))
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)

    shared.apply([{"user": {"external_id": key}}])
    shared.share(plan, "group:@users", role="viewer")
    assert shared.can(key, "docs.doc.read", plan)
    assert outbox.send(engine, shared) == 1
    assert not shared.can(key, "docs.doc.read", plan)
    assert outbox.set_aside(engine) == []


@pytest.mark.parametrize("removed", ["member", "group", "grant", "user"])
def test_pending_membership_is_not_sent_after_its_cause_was_removed(engine, outbox, shared, key, plan, removed):
    items = {
        "group": {"slug": key},
        "grant": {"subject": f"group:{key}", "scope": plan, "permissions": ["docs.doc.edit"], "effect": "deny"},
        "member": {"group": key, "user": key},
    }
    store(engine, outbox, *({kind: item} for kind, item in items.items()))
    with pytest.raises(EntryRefused):
        outbox.send(engine, shared)

    item = {"external_id": key, "erase": True} if removed == "user" else items[removed]
    store(engine, outbox, {removed: item, "remove": True}, {"group": {"slug": key}}, {"user": {"external_id": key}})
    with suppress(EntryRefused):
        outbox.send(engine, shared)
    outbox.send(engine, shared)

    assert list(shared.members(key)) == []
