"""`compare` finds and repairs differences, over several requests and inside customers."""

import httpx
import pytest

from charter_sdk._statement import PAGE_ITEMS

READ = "docs.doc.read"


@pytest.fixture(autouse=True)
def viewer(charter):
    charter.put_role("viewer", [READ])


def user(key):
    return {"user": {"external_id": key}}


def placed(kind, key, folder="docs", **members):
    return {"object": {"type": kind, "external_id": key, "parent": f"folder:{folder}", **members}}


def customer(key):
    """Ann administers the customer, which has one document."""
    return [
        {"customer": {"external_id": key, "parent": "folder:docs"}},
        {"group": {"slug": f"{key}/admins"}},
        *({"member": {"group": f"{key}/{group}", "user": "ann"}} for group in ["members", "admins"]),
        {"grant": {"subject": f"group:{key}/admins", "scope": f"folder:{key}", "role": "viewer"}},
        placed("doc", f"of-{key}", key),
    ]


def repair(charter, items, **options):
    """Asserts that a dry run changes nothing, and that the repair then removes all differences that it has shown."""
    shown = charter.compare(lambda: items, **options).differences
    assert charter.compare(lambda: items, repair=True, spare_seconds=0, **options).differences == shown
    assert charter.compare(lambda: items, **options).differences == []
    return shown


def test_repair_fills_charter_over_several_requests(charter):
    charter.apply([placed("doc", "old")])
    items = [
        user("alice"),
        {"group": {"slug": "team"}},
        placed("folder", "plans"),
        *(placed("doc", f"d{number}", "plans") for number in range(PAGE_ITEMS + 10)),
        placed("folder", "late", "plans"),
        placed("doc", "old", "late"),
        {"member": {"group": "team", "user": "alice"}},
        {"grant": {"subject": "group:team", "scope": "folder:late", "permissions": [READ]}},
    ]
    assert [difference.change for difference in repair(charter, items, types=["doc", "folder"])] == items
    assert charter.can("alice", READ, "doc:old")


def test_objects_that_only_charter_has_are_removed_deepest_first(charter):
    charter.apply([placed("folder", "outer"), placed("folder", "inner", "outer")])
    charter.apply([placed("doc", "lost", "inner"), placed("doc", "kept", "inner")])
    differences = repair(charter, [placed("doc", "kept")], types=["folder", "doc"])
    summary = [(it.outcome, it.change["object"]["external_id"]) for it in differences]
    assert summary == [("changed", "kept"), ("removed", "lost"), ("removed", "inner"), ("removed", "outer")]


def test_other_name_for_a_user_or_group_is_no_difference(charter, charter_server):
    administrator = {"Authorization": f"Bearer {charter_server.admin_token}", "If-Match": "*"}
    with httpx.Client(base_url=f"{charter_server.url}/api/v1", headers=administrator, trust_env=False) as api:
        api.post("/users", json={"username": "lena", "external_id": "from-directory"}).raise_for_status()
        api.patch("/integrations/docs", json={"acts_for": ["@people"]}).raise_for_status()
    known = [user("u-1"), user("from-directory"), {"group": {"slug": "docs.team"}}]
    members = [{"member": {"group": "docs.team", "user": name}} for name in ["u-1", "from-directory"]]
    subjects = ["user:u-1", "user:from-directory", "group:docs.team", "group:@users"]
    shares = [{"grant": {"subject": subject, "scope": "folder:docs", "role": "viewer"}} for subject in subjects]
    kinds = ["user", "group", "member", "grant"]

    repair(charter, known + members + shares, kinds=kinds)
    assert all(charter.can(name, READ, "folder:docs") for name in ["u-1", "from-directory"])

    repair(charter, known, kinds=kinds)
    assert list(charter.members("team")) == []
    assert not any(charter.can(name, READ, "folder:docs") for name in ["u-1", "from-directory"])


@pytest.fixture
def items(charter):
    """The database has the customer `a`, and Charter is equal to it."""
    items = [user("ann"), user("eve"), *customer("a")]
    charter.apply(items)
    return items


def test_surplus_administrator_of_a_customer_is_removed(charter, items):
    charter.apply({"member": {"group": group, "user": "eve"}} for group in ["a/members", "a/admins"])
    assert charter.can("eve", READ, "doc:of-a")
    repair(charter, items, kinds=["member"])
    assert not charter.can("eve", READ, "doc:of-a")
    assert charter.can("ann", READ, "doc:of-a")


def test_comparison_of_one_customer_leaves_the_others_alone(charter, items):
    charter.apply([*customer("b"), placed("doc", "surplus", "a")])
    (difference,) = repair(charter, customer("a"), container="folder:a", types=["doc"], kinds=["member", "grant"])
    assert difference.change == {"object": {"type": "doc", "external_id": "surplus"}, "remove": True}
    assert charter.can("ann", READ, "doc:of-b")


def test_only_approved_differences_are_repaired(charter, items):
    charter.apply([placed("doc", "surplus", "a"), placed("doc", "spared", "a")])
    differences = charter.compare(lambda: items, types=["doc"]).differences
    approved = [it.change for it in differences if it.change["object"]["external_id"] == "surplus"]
    charter.apply(approved)
    assert sorted(row["external_id"] for row in charter.objects("doc")) == ["of-a", "spared"]
