"""An application changes its database at random. Whatever goes wrong on the way, Charter ends up equal to it."""

import json
import random
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from time import sleep
from uuid import uuid4

import pytest
import sqlalchemy as sa

from charter_sdk import Charter, Unavailable
from charter_sdk.mirror import Mirror
from charter_sdk.outbox import Outbox

READ = "docs.doc.read"
ROLES = {"viewer": [READ], "editor": [READ, "docs.doc.edit"]}
KINDS = ["user", "group", "object", "member", "grant"]
STEPS = 200
SHORT_SHARE = timedelta(milliseconds=200)


class Application:
    """Its database has a row for each item that holds, under the names of all that the item needs."""

    def __init__(self, engine, seed):
        self.engine = engine
        self.chance = random.Random(seed)
        self.metadata = sa.MetaData()
        self.outbox = Outbox(self.metadata)
        columns = [sa.Column("needs", sa.String, primary_key=True), sa.Column("item", sa.JSON)]
        self.facts = sa.Table("facts", self.metadata, *columns)
        self.keys = iter(range(STEPS))

    def items(self, kind=None):
        with self.engine.connect() as connection:
            items = connection.scalars(sa.select(self.facts.c.item).order_by(self.facts.c.needs)).all()
        return [item for name in KINDS if kind in (None, name) for item in items if name in item]

    def names(self, kind):
        return [name_of(item) for item in self.items(kind)]

    def new_item(self):
        users, groups, docs = map(self.names, ["user", "group", "object"])
        kind = self.chance.choices(KINDS, [2, 1, 2, 3, 8])[0]
        key = f"k{next(self.keys)}"
        if kind == "user" or not users:
            return {"user": {"external_id": key}}
        if kind == "group" or not groups:
            return {"group": {"slug": key}}
        if kind == "object" or not docs:
            return {"object": {"type": "doc", "external_id": key, "parent": "folder:docs"}}
        if kind == "member":
            return {"member": {"group": key_in(self.chance.choice(groups)), "user": key_in(self.chance.choice(users))}}
        subject = self.chance.choice(users + groups)
        grant = {"subject": subject, "scope": self.chance.choice(docs), "role": self.chance.choice(list(ROLES))}
        if self.chance.random() < 0.4:
            grant["expires_at"] = (datetime.now(UTC) + self.chance.choice([SHORT_SHARE, timedelta(days=1)])).isoformat()
        return {"grant": grant}

    def change(self):
        existing = self.items()
        removes = existing and self.chance.random() < 0.15
        item = self.chance.choice(existing) if removes else self.new_item()
        with self.engine.connect() as connection:
            if removes:
                connection.execute(self.facts.delete().where(self.facts.c.needs.contains(f"<{name_of(item)}>")))
            else:
                needs = "".join(f"<{name}>" for name in [name_of(item), *needs_of(item)])
                connection.execute(self.facts.delete().where(self.facts.c.needs == needs))
                connection.execute(self.facts.insert().values(needs=needs, item=item))
            connection.execute(self.outbox.add([item | {"remove": bool(removes)}]))
            if self.chance.random() < 0.85:
                connection.commit()

    def send_oldest_twice(self, charter):
        """The worker dies after Charter has accepted an entry, and returns when Charter has forgotten its key."""
        with self.engine.connect() as connection:
            oldest = connection.execute(self.outbox.table.select().order_by(self.outbox.table.c.id)).first()
        if oldest is not None:
            charter.apply(oldest.changes, idempotency_key=self.chance.choice([oldest.idempotency_key, uuid4().hex]))

    def readers(self, doc):
        grants = [item["grant"] for item in self.items("grant") if item["grant"]["scope"] == doc]
        now = datetime.now(UTC).isoformat()
        subjects = {grant["subject"] for grant in grants if grant.get("expires_at", "9") > now}
        members = [item["member"] for item in self.items("member")]
        through_groups = {f"user:{member['user']}" for member in members if f"group:{member['group']}" in subjects}
        return {key_in(subject) for subject in subjects | through_groups if subject.startswith("user:")}


def key_in(name):
    return name.partition(":")[2]


def name_of(item):
    if "user" in item:
        return f"user:{item['user']['external_id']}"
    if "group" in item:
        return f"group:{item['group']['slug']}"
    if "object" in item:
        return f"doc:{item['object']['external_id']}"
    return " ".join([*needs_of(item), item.get("grant", {}).get("role", "member")])


def needs_of(item):
    if "member" in item:
        return [f"group:{item['member']['group']}", f"user:{item['member']['user']}"]
    return [item["grant"]["subject"], item["grant"]["scope"]] if "grant" in item else []


@pytest.fixture(params=[1, 2])
def application(request, engine, charter, closed_url):
    application = Application(engine, f"{request.param} {engine.name}")
    application.metadata.create_all(engine)
    for slug, permissions in ROLES.items():
        charter.put_role(slug, permissions)
    unreachable = Charter(closed_url, "token", retries=0)
    for _ in range(STEPS):
        application.change()
        luck = application.chance.random()
        if luck < 0.15:
            application.send_oldest_twice(charter)
        elif luck < 0.3:
            with suppress(Unavailable):
                application.outbox.send(engine, unreachable)
        elif luck < 0.5:
            application.outbox.send(engine, charter, limit=application.chance.randint(1, 4))
    sleep(SHORT_SHARE.total_seconds())
    application.outbox.send(engine, charter)
    yield application
    application.metadata.drop_all(engine)


def assert_charter_equals(application, charter):
    docs = application.names("object")
    readers = {doc: application.readers(doc) for doc in docs}
    assert any(readers.values())
    for user in charter.users():
        key = user["external_id"]
        assert charter.can_each(key, [(READ, doc) for doc in docs]) == [key in readers[doc] for doc in docs], key


def plant_differences(application, charter):
    """Returns the outcome and the kind of each difference that it makes."""
    user, doc = application.names("user")[0], application.names("object")[0]
    group = key_in(application.names("group")[0])
    lasting = next(item for item in application.items("grant") if "expires_at" not in item["grant"])
    charter.put_role("viewer", [READ, "docs.doc.manage"])
    charter.put_role("forgotten", [READ])
    charter.apply(
        [
            {"user": {"external_id": "ghost"}},
            {"group": {"slug": "ghosts"}},
            {"object": {"type": "doc", "external_id": "lost", "parent": "folder:docs", "owner": "ghost"}},
            {"member": {"group": group, "user": "ghost"}},
            {"grant": {"subject": user, "scope": doc, "permissions": [READ]}},
            {
                "grant": {
                    "subject": "group:@users",
                    "scope": "folder:docs",
                    "role": "editor",
                    "affects": "children_only",
                }
            },
            lasting | {"remove": True},
            application.items("member")[0] | {"remove": True},
        ]
    )
    removed = [("removed", kind) for kind in ["user", "group", "object", "member", "grant", "grant", "role"]]
    return [*removed, ("changed", "role"), ("created", "grant"), ("created", "member")]


def test_charter_equals_the_database_and_the_comparison_finds_what_is_planted(application, charter):
    mirror = Mirror(charter, application.items, ["doc"], ["user", "group", "member", "grant"], ROLES)
    assert_charter_equals(application, charter)
    assert application.outbox.set_aside(application.engine) == []
    assert mirror.preview() == []

    planted = plant_differences(application, charter)
    preview = mirror.preview()
    found = [(it.outcome, kind) for it in preview for kind in it.change if kind != "remove"]
    assert sorted(found) == sorted(planted), json.dumps([str(it) for it in preview], indent=1)

    assert mirror.repair(preview) == preview
    assert mirror.preview() == []
    assert_charter_equals(application, charter)
