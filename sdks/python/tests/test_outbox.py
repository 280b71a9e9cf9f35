from concurrent.futures import ThreadPoolExecutor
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


def test_refused_entry_holds_back_later_ones_until_it_is_discarded(engine, outbox, shared, key):
    store(engine, outbox, doc(key, owner="nobody"), doc(key, name="later"))
    for _ in range(2):
        with pytest.raises(EntryRefused) as refusal:
            outbox.send(engine, shared)
    assert refusal.value.error.code == "not_found"
    assert name_of(shared, key) is None
    with engine.begin() as connection:
        connection.execute(outbox.discard(refusal.value.entry))
    assert outbox.send(engine, shared) == 1
    assert name_of(shared, key) == "later"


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
