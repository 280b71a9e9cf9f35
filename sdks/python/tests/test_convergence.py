"""An application changes its database at random. Whatever goes wrong on the way, Charter ends up equal to it."""

from contextlib import suppress
from datetime import UTC, datetime
from time import sleep
from uuid import uuid4

import pytest

from charter_sdk import Charter, Unavailable
from charter_sdk.mirror import Mirror
from random_application import (
    EDIT,
    READ,
    ROLES,
    SHORT_SHARE,
    TOP,
    WEIGHTS,
    Application,
    Model,
    key_in,
    name_of,
    slug_in,
)

STEPS = 300
TYPES = ["folder", "project", "doc"]
KINDS = ["user", "group", "member", "role", "grant", "ceiling", "customer"]


def send_oldest_twice(application, charter):
    """The worker dies after Charter has accepted an entry, and returns when Charter has forgotten its key."""
    table = application.outbox.table
    with application.engine.connect() as connection:
        oldest = connection.execute(table.select().order_by(table.c.id)).first()
    if oldest is not None:
        charter.apply(oldest.changes, idempotency_key=application.chance.choice([oldest.idempotency_key, uuid4().hex]))


@pytest.fixture(params=[1, 2])
def application(request, engine, charter, closed_url):
    application = Application(engine, f"{request.param} {engine.name}")
    application.metadata.create_all(engine)
    request.addfinalizer(lambda: application.metadata.drop_all(engine))
    for slug, permissions in ROLES.items():
        charter.put_role(slug, permissions)
    unreachable = Charter(closed_url, "token", retries=0)
    for _ in range(STEPS):
        application.change()
        luck = application.chance.random()
        if luck < 0.15:
            send_oldest_twice(application, charter)
        elif luck < 0.3:
            with suppress(Unavailable):
                application.outbox.send(engine, unreachable)
        elif luck < 0.5:
            application.outbox.send(engine, charter, limit=application.chance.randint(1, 4))
    # Whatever was removed by chance, each kind of thing exists at the end.
    for kind in [*WEIGHTS, *WEIGHTS]:
        application.add(kind)
    sleep(SHORT_SHARE.total_seconds())
    application.outbox.send(engine, charter)
    return application


def listed_containers_and_docs(charter):
    rows = [row for type in TYPES for row in charter.objects(type) if row["parent"] is not None]
    return {
        f"{row['type']}:{row['external_id']}": {
            "parent": f"{row['parent']['type']}:{row['parent']['external_id']}",
            "inherits": row["inherits"],
            "home": row.get("home", False),
        }
        for row in rows
    }


def listed_groups_roles_and_members(charter, home, users):
    client = charter.with_customer_type(home.partition(":")[0])
    customer = None if home == TOP else key_in(home)
    listed = {name_of({"role": role}): sorted(role["permissions"]) for role in client.roles(customer)}
    for group in client.groups(customer):
        if not group["slug"].startswith("@"):
            members = users & {user["external_id"] for user in client.members(group["id"])}
            listed[name_of({"group": group})] = None
            listed |= {name_of({"member": {"group": group["slug"], "user": user}}): None for user in members}
    return listed


def listed_grants(charter, scope, users):
    listed = {}
    for grant in charter.grants(scope):
        user = grant["subject"].get("user")
        has_ended = grant.get("expires_at") and datetime.fromisoformat(grant["expires_at"]) <= datetime.now(UTC)
        if grant.get("owner_grant") or has_ended or (user and user.get("external_id") not in users):
            continue
        subject = f"user:{user['external_id']}" if user else f"group:{grant['subject']['group']['slug']}"
        role = grant["role"]["slug"] if grant.get("role") else None
        listed[name_of({"grant": {"subject": subject, "scope": scope, "role": role}})] = bool(grant.get("expires_at"))
    return listed


def listed_by_charter(charter):
    """Reads Charter through its lists. A removed user awaits deletion, and keeps their grants and groups meanwhile."""
    users = {user["external_id"] for user in charter.users() if user["status"] == "active"}
    objects = listed_containers_and_docs(charter)
    listed = {f"user:{user}": None for user in users} | objects
    for home in [TOP, *(name for name, thing in objects.items() if thing["home"])]:
        listed |= listed_groups_roles_and_members(charter, home, users)
    for scope in [TOP, *objects]:
        listed |= listed_grants(charter, scope, users)
    return listed


def held_by_database(facts):
    held = {f"role:{slug}": sorted(permissions) for slug, permissions in ROLES.items()}
    for fact in facts:
        (thing,) = fact.item.values()
        if "parent" in thing:
            is_home = fact.kind in ("customer", "home")
            held[fact.name] = {"parent": thing["parent"], "inherits": thing.get("inherits", True), "home": is_home}
        elif fact.kind != "grant":
            held[fact.name] = sorted(thing["permissions"]) if fact.kind == "role" else None
        if fact.kind == "customer":
            held[f"group:{slug_in(fact.name, 'members')}"] = None
    return held | {name_of({"grant": grant}): "expires_at" in grant for grant in Model(facts).grants}


def assert_charter_equals(application, charter):
    """Judges by lists and checks, so that a fault of the comparison can't hide itself."""
    facts = application.facts()
    assert listed_by_charter(charter) == held_by_database(facts)
    customers = {f"{row['type']}:{row['external_id']}" for row in charter.customers()}
    assert customers == {fact.name for fact in facts if fact.kind == "customer"}

    model = Model(facts)
    checks = [(permission, fact.name) for fact in facts if fact.kind == "doc" for permission in [READ, EDIT]]
    users = [user["external_id"] for user in charter.users()]
    expected = {user: [model.may(user, *check) for check in checks] for user in users}
    assert {allowed for answers in expected.values() for allowed in answers} == {True, False}
    assert {user: charter.can_each(user, checks) for user in users} == expected


def mirror_of(application, charter):
    return Mirror(charter, application.items, TYPES, KINDS, ROLES, spare_seconds=0)


def found_in(preview):
    return {(difference.outcome, name_of(difference.change)) for difference in preview}


def surplus_items(application):
    def any_name(kind):
        return application.chance.choice(application.facts(kind)).name

    customer = any_name("customer")
    admission = application.chance.choice(application.facts("admission"))
    member = f"user:{admission.item['member']['user']}"
    groups = [fact.name for fact in application.facts("group") if fact.home == customer]
    return [
        {"user": {"external_id": "ghost"}},
        {"group": {"slug": "ghosts"}},
        {"role": {"slug": "forgotten", "permissions": [READ]}},
        {"object": {"type": "project", "external_id": "lost", "parent": any_name("container")}},
        {"object": {"type": "doc", "external_id": "lost", "parent": "project:lost"}},
        {"object": {"type": "doc", "external_id": "owned", "parent": TOP, "owner": "ghost"}},
        {"member": {"customer": customer, "user": "ghost"}},
        *({"member": {"group": key_in(group), "user": "ghost"}} for group in groups),
        {"group": {"slug": slug_in(customer, "ghosts")}},
        {"role": {"slug": slug_in(any_name("home"), "forgotten"), "permissions": [READ]}},
        {"grant": {"subject": member, "scope": admission.home, "permissions": [READ]}},
        {"grant": {"subject": "group:@users", "scope": TOP, "role": "editor", "affects": "children_only"}},
        {"ceiling": {"slug": "forgotten", "scope": any_name("container"), "permissions": [EDIT]}},
        {"customer": {"type": "project", "external_id": "departed", "parent": TOP}},
    ]


def plant_differences(application, charter):
    """Returns the outcome and the name of each difference that it makes."""
    choice = application.chance.choice
    surplus = surplus_items(application)
    lasting_grants = [it.item for it in application.facts("grant") if "expires_at" not in it.item["grant"]]
    lost = [choice(lasting_grants), choice(application.facts("member")).item]
    doc = choice(application.facts("doc")).item["object"]
    changed = [
        {"role": {"slug": "viewer", "permissions": [READ, "docs.doc.manage"]}},
        {"role": {**choice(application.facts("role")).item["role"], "permissions": ["docs.doc.manage"]}},
        {"object": {**doc, "inherits": not doc["inherits"]}},
    ]
    for item in [*surplus, *changed, *({**item, "remove": True} for item in lost)]:
        charter.apply([item])
    planted = {"removed": surplus, "changed": changed, "created": lost}
    return {(outcome, name_of(item)) for outcome, items in planted.items() for item in items}


def test_charter_equals_the_database_and_the_comparison_finds_what_is_planted(application, charter):
    mirror = mirror_of(application, charter)
    assert application.outbox.set_aside(application.engine) == []
    assert_charter_equals(application, charter)
    assert mirror.preview() == []

    planted = plant_differences(application, charter)
    preview = mirror.preview()
    assert found_in(preview) == planted

    assert mirror.repair(preview) == preview
    assert mirror.preview() == []
    assert_charter_equals(application, charter)

    restore_largest_customer(application, charter)
    assert_charter_equals(application, charter)


def restore_largest_customer(application, charter):
    facts = application.facts()
    customer = max(application.facts("customer"), key=lambda it: sum(fact.home == it.name for fact in facts))
    charter.apply([{**customer.item, "remove": True}])
    held = held_by_database(facts)
    lost = {("created", fact.name) for fact in facts if fact.home == customer.name and fact.name in held}

    mirror = mirror_of(application, charter)
    preview = mirror.preview()
    assert found_in(preview) == lost
    assert mirror.repair(preview) == preview
    assert mirror.preview() == []
