"""A repair beside transactions that tell Charter before their commit."""

import asyncio
import itertools
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import sqlalchemy as sa

from charter_sdk import AsyncCharter, Invalid

READ = "docs.doc.read"
TEAM = "folder:team"
SPARE_SECONDS = 2
WHOLE_TEAM = {"container": TEAM, "types": ["doc"], "kinds": ["grant"], "repair": True}

metadata = sa.MetaData()
docs = sa.Table("private_docs", metadata, sa.Column("id", sa.Text, primary_key=True))
readers = sa.Table("readers", metadata, sa.Column("name", sa.Text, primary_key=True))


def private_doc(id):
    return {"object": {"type": "doc", "external_id": id, "parent": TEAM, "inherits": False}}


def reader(name):
    return {"grant": {"subject": f"user:{name}", "scope": TEAM, "role": "viewer"}}


def removal_of_doc(id):
    return {"object": {"type": "doc", "external_id": id}, "remove": True}


class Application:
    """A team with the readers Lena and Omar. It counts how often its tables are read."""

    def __init__(self, charter, engine):
        self.charter = charter
        self.engine = engine
        self.read_count = 0
        metadata.drop_all(engine)
        metadata.create_all(engine)
        with engine.begin() as connection:
            connection.execute(readers.insert(), [{"name": "lena"}, {"name": "omar"}])
        charter.put_role("viewer", [READ])
        charter.apply({"user": {"external_id": name}} for name in ["lena", "omar", "zoe"])
        charter.create(TEAM, "folder:docs")
        charter.apply([reader("lena"), reader("omar")])

    def read(self):
        self.read_count += 1
        with self.engine.connect() as connection:
            names = connection.scalars(sa.select(readers.c.name).order_by(readers.c.name)).all()
            ids = connection.scalars(sa.select(docs.c.id)).all()
        return [*map(reader, names), *map(private_doc, ids)]

    def add_secret_and_remove_omar(self, connection):
        connection.execute(docs.insert().values(id="secret"))
        connection.execute(readers.delete().where(readers.c.name == "omar"))
        self.charter.apply([private_doc("secret"), {**reader("omar"), "remove": True}])

    def read_and_then(self, end_transaction):
        def read():
            items = self.read()
            end_transaction()
            return items

        return read

    def readers_of(self, id):
        row = {"parent": TEAM, "private": False}
        return [name for name in ["lena", "omar", "zoe"] if self.charter.can(name, READ, f"doc:{id}", **row)]


@pytest.fixture
def app(charter, engines):
    return Application(charter, engines["postgresql"])


@pytest.fixture
def open_transaction(app):
    with app.engine.connect() as connection:
        app.add_secret_and_remove_omar(connection)
        yield connection


def test_by_default_a_repair_exposes_no_private_row_and_brings_back_no_role(app, open_transaction):
    comparison = app.charter.compare(app.read_and_then(open_transaction.commit), **WHOLE_TEAM)
    assert comparison.differences == []
    assert app.read_count == 2
    assert app.readers_of("secret") == []
    assert app.readers_of("plain") == ["lena"]


def test_asynchronous_client_spares_the_transaction_too(app, open_transaction, charter_server):
    async def repair():
        async with AsyncCharter(charter_server.url, charter_server.token) as charter:
            read = app.read_and_then(open_transaction.commit)
            return await charter.compare(read, **WHOLE_TEAM, spare_seconds=SPARE_SECONDS)

    assert asyncio.run(repair()).differences == []
    assert app.read_count == 2
    assert app.readers_of("secret") == []
    assert app.readers_of("plain") == ["lena"]


def test_without_spare_time_a_repair_undoes_the_transaction(app, open_transaction):
    app.charter.compare(app.read_and_then(open_transaction.commit), **WHOLE_TEAM, spare_seconds=0)
    assert app.read_count == 1
    assert app.readers_of("secret") == ["lena", "omar"]


def test_after_a_rollback_the_second_round_repairs_and_the_result_has_each_difference_once(app):
    with app.engine.begin() as connection:
        connection.execute(docs.insert().values(id="missing"))
    with app.engine.connect() as connection:
        app.add_secret_and_remove_omar(connection)
        comparison = app.charter.compare(
            app.read_and_then(connection.rollback), **WHOLE_TEAM, spare_seconds=SPARE_SECONDS
        )
    assert [(it.outcome, it.change, it.not_repaired) for it in comparison.differences] == [
        ("created", reader("omar"), None),
        ("created", private_doc("missing"), None),
        ("removed", removal_of_doc("secret"), None),
    ]
    assert app.read_count == 2
    assert app.readers_of("plain") == ["lena", "omar"]


def test_repair_that_only_takes_access_away_reads_once(app):
    app.charter.apply([reader("zoe")])
    with app.engine.begin() as connection:
        connection.execute(docs.insert().values(id="missing"))
    comparison = app.charter.compare(app.read, **WHOLE_TEAM)
    assert [(it.outcome, it.not_repaired) for it in comparison.differences] == [("created", None), ("removed", None)]
    assert app.read_count == 1
    assert app.readers_of("plain") == ["lena", "omar"]
    assert app.readers_of("missing") == []


def test_dry_run_reads_once_and_reports_everything(app, open_transaction):
    comparison = app.charter.compare(app.read, **WHOLE_TEAM | {"repair": False})
    assert [it.change for it in comparison.differences] == [reader("omar"), removal_of_doc("secret")]
    assert app.read_count == 1


def test_items_that_are_used_up_at_the_second_read_remove_nothing(app, open_transaction):
    items = iter(app.read())
    with pytest.raises(Invalid) as refusal:
        app.charter.compare(lambda: items, **WHOLE_TEAM, allow_empty=True, spare_seconds=SPARE_SECONDS)
    assert refusal.value.code == "empty"
    assert app.readers_of("plain") == ["lena"]


@pytest.mark.parametrize("seconds", [-1, 301, 0.5, None])
def test_spare_time_is_a_whole_number_up_to_300(shared, seconds):
    with pytest.raises(Invalid) as refusal:
        shared.compare(list, repair=True, spare_seconds=seconds)
    assert (refusal.value.code, refusal.value.field) == ("invalid_argument", "spare_seconds")


def write_private_rows(app, stopped):
    """Writes five rows a second. Each row is registered before its commit, in a transaction of about 50 ms."""
    for id in map(str, itertools.count()):
        with app.engine.begin() as connection:
            connection.execute(docs.insert().values(id=id))
            app.charter.apply([private_doc(id)])
            time.sleep(0.05)
        if stopped.wait(0.15):
            return


def exposes_a_row(app, spare_seconds):
    comparison = app.charter.compare(app.read, **WHOLE_TEAM, spare_seconds=spare_seconds)
    # The writer deletes nothing and always commits, so each removal is of a private row.
    if any(it.outcome == "removed" and it.not_repaired is None for it in comparison.differences):
        return True
    with app.engine.connect() as connection:
        ids = connection.scalars(sa.select(docs.c.id)).all()
    return any(app.charter.can_each("lena", [(READ, f"doc:{id}", TEAM, False) for id in ids]))


def test_200_repairs_beside_a_writer_expose_no_row(app):
    stopped = threading.Event()
    with ThreadPoolExecutor(1) as writer, ThreadPoolExecutor(8) as repairers:
        writing = writer.submit(write_private_rows, app, stopped)
        try:
            exposures = list(repairers.map(exposes_a_row, [app] * 200, [SPARE_SECONDS] * 200))
        finally:
            stopped.set()
        writing.result()
    assert sum(exposures) == 0
    assert app.read_count > 200, "no repair has met an open transaction"
