import httpx
import pytest

from charter_sdk import Invalid
from charter_sdk.mirror import BATCH_ITEMS, Mirror, RepairIncomplete


def item(kind, key, parent="docs", **members):
    return {"object": {"type": kind, "external_id": key, "parent": f"folder:{parent}", **members}}


def summary(differences):
    return [(difference.outcome, difference.change["object"]["external_id"]) for difference in differences]


def test_preview_changes_nothing_and_repair_fills_charter_over_several_requests(charter):
    charter.apply([item("doc", "old")])
    items = [{"user": {"external_id": "alice"}}, {"group": {"slug": "team"}}, item("folder", "plans")]
    items += [item("doc", f"d{number}", "plans") for number in range(BATCH_ITEMS + 10)]
    items += [
        item("folder", "late", "plans"),
        item("doc", "old", "late"),
        {"member": {"group": "team", "user": "alice"}},
        {"grant": {"subject": "group:team", "scope": "folder:late", "permissions": ["docs.doc.read"]}},
    ]
    mirror = Mirror(charter, lambda: items, ["doc", "folder"], spare_seconds=0)
    version = charter.version
    preview = mirror.preview()
    assert charter.version == version
    assert [difference.change for difference in preview] == items
    assert summary(it for it in preview if it.outcome != "created") == [("changed", "old")]
    assert mirror.repair(preview) == preview
    assert charter.can("alice", "docs.doc.read", "doc:old")
    assert mirror.preview() == []


def test_objects_that_only_charter_has_are_removed_deepest_first(charter):
    outer = item("folder", "outer")
    charter.apply([outer, item("folder", "inner", "outer"), item("doc", "lost", "inner"), item("doc", "kept", "inner")])
    assert summary(Mirror(charter, lambda: [item("doc", "kept")]).preview()) == [("changed", "kept")]
    mirror = Mirror(charter, lambda: [item("doc", "kept")], ["folder", "doc"], spare_seconds=0)
    repaired = mirror.repair(mirror.preview())
    assert summary(repaired) == [("changed", "kept"), ("removed", "lost"), ("removed", "inner"), ("removed", "outer")]
    assert mirror.preview() == []


def test_repair_does_not_take_its_earlier_pages_for_changes_of_others(charter):
    keys = [f"k{number}" for number in range(BATCH_ITEMS // 2)]
    for key in keys:
        charter.apply(
            [
                {"user": {"external_id": key}},
                {"group": {"slug": key, "members": [key]}},
                {"role": {"slug": key, "permissions": ["docs.doc.read"]}},
                item("folder", key),
                item("doc", key, key, owner=key),
                {"grant": {"subject": f"group:{key}", "scope": f"folder:{key}", "role": key}},
                {"grant": {"subject": f"user:{key}", "scope": f"doc:{key}", "role": key}},
            ]
        )
    mirror = Mirror(
        charter,
        list,
        ["folder", "doc"],
        ["user", "group", "member", "role", "grant"],
        allow_empty=True,
        spare_seconds=0,
    )
    assert len(mirror.repair(mirror.preview())) == 8 * len(keys)
    assert mirror.preview() == []


def test_repair_makes_only_what_was_previewed_and_is_still_needed(charter):
    charter.apply([item("doc", "committed-later")])
    items = [item("doc", "missing"), item("doc", "renamed", name="Old")]
    mirror = Mirror(charter, lambda: items, ["doc"], spare_seconds=0)
    preview = mirror.preview()
    assert summary(preview) == [("created", "missing"), ("created", "renamed"), ("removed", "committed-later")]
    items[1:] = [item("doc", "renamed", name="New"), item("doc", "committed-later")]
    assert summary(mirror.repair(preview)) == [("created", "missing")]
    assert summary(mirror.preview()) == [("created", "renamed")]


def test_repair_leaves_alone_what_changes_while_the_database_is_read(charter):
    charter.apply([item("doc", "plan", name="Wrong")])
    items = [item("doc", "plan", name="Old"), item("doc", "missing")]
    preview = Mirror(charter, lambda: items).preview()

    def read_and_be_overtaken():
        charter.apply([item("doc", "plan", name="New")])
        return items

    with pytest.raises(RepairIncomplete) as incomplete:
        Mirror(charter, read_and_be_overtaken, spare_seconds=0).repair(preview)
    assert incomplete.value.code == "stale"
    assert summary(incomplete.value.not_repaired) == [("changed", "plan")]
    assert summary(incomplete.value.repaired) == [("created", "missing")]
    assert charter.request("GET", "objects/doc/plan")["name"] == "New"


@pytest.mark.parametrize("roles", [None, {"viewer": ["docs.doc.read"]}])
def test_empty_database_removes_nothing_unless_it_is_allowed(charter, roles):
    charter.apply([item("doc", "plan")])
    allowed = Mirror(charter, list, ["doc"], roles=roles, allow_empty=True, spare_seconds=0)
    preview = allowed.preview()
    careful = Mirror(charter, list, ["doc"], roles=roles)
    for call in [careful.preview, lambda: careful.repair(preview)]:
        with pytest.raises(Invalid) as refusal:
            call()
        assert refusal.value.code == "empty"
    assert allowed.repair(preview) == preview
    assert list(charter.objects("doc")) == []


def test_roles_alone_are_no_empty_database(charter):
    charter.put_role("forgotten", ["docs.doc.read"])
    mirror = Mirror(charter, list, roles={"viewer": ["docs.doc.read"]}, spare_seconds=0)
    mirror.repair(mirror.preview())
    assert [role["slug"] for role in charter.roles()] == ["docs.viewer"]


def test_mirror_does_not_skip_the_guards_of_a_user(shared):
    with pytest.raises(Invalid, match="must not act for a user"):
        Mirror(shared.acting_for("alice"), list)


def test_other_name_for_a_user_group_or_role_is_no_difference(charter, charter_server):
    administrator = {"Authorization": f"Bearer {charter_server.admin_token}", "If-Match": "*"}
    with httpx.Client(base_url=f"{charter_server.url}/api/v1", headers=administrator, trust_env=False) as api:
        api.post("/users", json={"username": "lena", "external_id": "from-directory"}).raise_for_status()
        api.patch("/integrations/docs", json={"acts_for": ["@people"]}).raise_for_status()
    items = [
        {"user": {"external_id": "u-1", "username": "alice"}},
        {"user": {"external_id": "from-directory"}},
        {"group": {"slug": "docs.team"}},
        {"member": {"group": "docs.team", "user": "alice"}},
        {"member": {"group": "docs.team", "user": "from-directory"}},
    ]
    subjects = ["user:alice", "user:from-directory", "group:docs.team", "group:@users"]
    items += [{"grant": {"subject": subject, "scope": "folder:docs", "role": "viewer"}} for subject in subjects]
    mirror = Mirror(
        charter, lambda: items, [], ["user", "group", "member", "grant"], {"viewer": ["docs.doc.read"]}, spare_seconds=0
    )
    mirror.repair(mirror.preview())
    assert len(list(charter.grants("folder:docs"))) >= len(subjects)
    assert mirror.preview() == []

    del items[3:]
    mirror.repair(mirror.preview())
    assert list(charter.members("team")) == []
    assert not any(charter.can(user, "docs.doc.read", "folder:docs") for user in ["alice", "from-directory"])


def test_whole_memberships_and_only_roles_are_compared_and_fill_an_empty_server(charter):
    """An empty server is also what the restore of an old backup leaves of the newer shares."""
    items = [
        *({"user": {"external_id": name}} for name in ["ada", "ben"]),
        {"group": {"slug": "team", "members": ["ada"]}},
        {"object": {"type": "doc", "external_id": "plan", "parent": "folder:docs"}},
        {"access": {"subject": "group:team", "scope": "doc:plan", "role": "viewer"}},
    ]
    mirror = Mirror(
        charter,
        lambda: items,
        ["doc"],
        ["user", "group", "member", "grant"],
        {"viewer": ["docs.doc.read"]},
        spare_seconds=0,
    )
    mirror.repair(mirror.preview())
    assert charter.can("ada", "docs.doc.read", "doc:plan")
    assert mirror.preview() == []

    charter.apply([{"member": {"group": "team", "user": "ben"}}])
    assert [(it.outcome, it.change) for it in mirror.preview()] == [("changed", items[2])]

    mirror.repair(mirror.preview())
    assert not charter.can("ben", "docs.doc.read", "doc:plan")
