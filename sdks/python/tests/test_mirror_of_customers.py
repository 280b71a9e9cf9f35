"""`Mirror` looks inside customers and other homes."""

import pytest

from charter_sdk.mirror import Mirror, RepairIncomplete

READ = "docs.doc.read"
ROLES = {"admin": ["docs.*"]}


def user(key):
    return {"user": {"external_id": key}}


def doc(key, parent):
    return {"object": {"type": "doc", "external_id": key, "parent": parent}}


def customer_item(key):
    return [{"customer": {"external_id": key, "parent": "folder:docs"}}]


def home_group_and_ceiling(key):
    """This is how an application states a customer if it was written for release 0.4.0."""
    return [
        {"object": {"type": "folder", "external_id": key, "parent": "folder:docs", "home": True}},
        {"group": {"slug": f"{key}/members"}},
        {"ceiling": {"slug": "only", "scope": f"folder:{key}", "excepts": [f"{key}/members"]}},
    ]


def content_of(key):
    return [
        {"group": {"slug": f"{key}/admins"}},
        *({"member": {"group": f"{key}/{group}", "user": "ann"}} for group in ["members", "admins"]),
        {"grant": {"subject": f"group:{key}/admins", "scope": f"folder:{key}", "role": "admin"}},
        doc(f"of-{key}", f"folder:{key}"),
    ]


@pytest.fixture(params=[customer_item, home_group_and_ceiling])
def customer(request):
    return request.param


@pytest.fixture
def items(charter, customer):
    """The database has the customer `a`, whose administrator is Ann. Charter is equal to it."""
    items = [user("ann"), user("eve"), *customer("a"), *content_of("a")]
    charter.put_role("admin", ROLES["admin"])
    charter.apply(items)
    return items


def members_of(charter, group):
    return [member["external_id"] for member in charter.members(group)]


def slugs(rows):
    return sorted(row["slug"] for row in rows)


@pytest.mark.parametrize("kinds", [["member"], ["user", "group", "member", "grant"]])
def test_surplus_administrator_is_found_and_removed(charter, items, kinds):
    charter.apply({"member": {"group": group, "user": "eve"}} for group in ["a/members", "a/admins"])
    assert charter.can("eve", READ, "doc:of-a")
    mirror = Mirror(charter, lambda: items, complete_kinds=kinds, spare_seconds=0)
    preview = mirror.preview()
    assert [(it.outcome, it.change["member"]["user"]) for it in preview] == [("removed", "eve")] * 2
    assert mirror.repair(preview) == preview
    assert not charter.can("eve", READ, "doc:of-a")
    assert members_of(charter, "a/members") == members_of(charter, "a/admins") == ["ann"]


def plant_customer_and_grant(charter, customer):
    charter.apply([*customer("b"), *content_of("b"), {"role": {"slug": "b/rev", "permissions": [READ]}}])
    charter.share("folder:docs", "user:eve", role="admin")


def test_surplus_customer_and_surplus_grant_elsewhere_are_removed(charter, customer, items):
    plant_customer_and_grant(charter, customer)
    mirror = Mirror(
        charter, lambda: items, ["folder", "doc"], ["group", "member", "grant", "customer"], ROLES, spare_seconds=0
    )
    preview = mirror.preview()
    assert mirror.repair(preview) == preview
    assert [row["external_id"] for row in charter.customers()] == ["a"]
    assert [row["external_id"] for row in charter.objects("doc")] == ["of-a"]
    assert not charter.can("eve", "docs.doc.create", "folder:docs")
    assert charter.can("ann", READ, "doc:of-a")
    assert mirror.preview() == []


def test_customer_that_can_not_be_removed_is_named_and_holds_up_no_other_repair(charter, customer, items):
    plant_customer_and_grant(charter, customer)
    mirror = Mirror(charter, lambda: items, ["folder", "doc"], ["grant"], spare_seconds=0)
    preview = mirror.preview()
    with pytest.raises(RepairIncomplete) as incomplete:
        mirror.repair(preview)
    (refused,) = incomplete.value.not_repaired
    assert refused.change == {"object": {"type": "folder", "external_id": "b"}, "remove": True}
    assert incomplete.value.code == refused.not_repaired.code == "in_use"
    assert incomplete.value.repaired == [it for it in preview if it.change != refused.change]
    assert not charter.can("eve", "docs.doc.create", "folder:docs")


def test_120_new_homes_are_previewed_with_their_groups_on_later_pages(charter):
    keys = [f"home{number}" for number in range(120)]
    items = [home_group_and_ceiling(key)[0] for key in keys]
    items += [{"group": {"slug": f"{key}/team{number}"}} for key in keys for number in range(4)]
    mirror = Mirror(charter, lambda: items, ["folder"], ["group", "customer"], spare_seconds=0)
    preview = mirror.preview()
    assert [(it.outcome, it.change, it.not_repaired) for it in preview] == [("created", item, None) for item in items]
    assert mirror.repair(preview) == preview
    assert len(slugs(charter.groups("home119"))) == 4
    assert mirror.preview() == []


def test_existing_role_of_a_customer_is_no_difference(charter, items):
    charter.put_role("a/rev", [READ])
    assert Mirror(charter, lambda: items, roles=ROLES | {"a/rev": [READ]}).preview() == []
    (difference,) = Mirror(charter, lambda: items, roles=ROLES | {"a/rev": ["docs.doc.edit"]}).preview()
    assert (difference.outcome, difference.changed) == ("changed", ["permissions"])


def test_lost_customer_is_restored_with_their_roles(charter, items):
    items += [
        {"member": {"group": "a/members", "user": "eve"}},
        {"grant": {"subject": "user:eve", "scope": "doc:of-a", "role": "a/rev"}},
    ]
    charter.remove_customer("a")
    mirror = Mirror(charter, lambda: items, roles={"a/rev": [READ], "a/unused": [READ], **ROLES}, spare_seconds=0)
    preview = mirror.preview()
    assert mirror.repair(preview) == preview
    assert charter.can("eve", READ, "doc:of-a")
    assert slugs(charter.roles("a")) == ["a/rev", "a/unused"]
    assert mirror.preview() == []


def test_groups_and_roles_of_homes_are_removed_only_with_the_kind_customer(charter, items):
    charter.apply([{"group": {"slug": "a/own"}}, {"role": {"slug": "a/rev", "permissions": [READ]}}])
    assert Mirror(charter, lambda: items, [], ["group"], ROLES).preview() == []
    stated_removal = {"group": {"slug": "a/own"}, "remove": True}
    (difference,) = Mirror(charter, lambda: [*items, stated_removal], [], ["group"], ROLES).preview()
    assert difference.change == stated_removal

    mirror = Mirror(charter, lambda: items, [], ["group", "customer"], ROLES, spare_seconds=0)
    assert len(mirror.repair(mirror.preview())) == 2
    assert slugs(charter.groups("a")) == ["a/admins", "a/members"]
    assert slugs(charter.roles("a")) == []


def test_surplus_group_of_a_home_that_stays_hides_no_member_or_grant(charter, items):
    charter.apply(
        [
            {"role": {"slug": "a/rev", "permissions": [READ]}},
            {"group": {"slug": "a/own", "members": ["ann"]}},
            {"grant": {"subject": "group:a/own", "scope": "folder:a", "role": "admin"}},
            {"grant": {"subject": "user:ann", "scope": "folder:a", "role": "a/rev"}},
        ]
    )
    mirror = Mirror(charter, lambda: items, [], ["group", "member", "grant"], ROLES, spare_seconds=0)
    assert len(mirror.repair(mirror.preview())) == 3
    assert members_of(charter, "a/own") == []
    assert [grant["role"]["slug"] for grant in charter.grants("folder:a")] == ["docs.admin"]


def test_mirror_of_one_container_leaves_the_rest_alone(charter, customer, items):
    plant_customer_and_grant(charter, customer)
    charter.apply([doc("surplus", "folder:a")])
    mirror = Mirror(
        charter, lambda: content_of("a"), ["doc"], ["member", "grant"], container="folder:a", spare_seconds=0
    )
    (difference,) = mirror.repair(mirror.preview())
    assert difference.change == {"object": {"type": "doc", "external_id": "surplus"}, "remove": True}
    assert charter.can("ann", READ, "doc:of-b")
