import httpx

from charter_sdk.mirror import BATCH_ITEMS, Mirror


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
    mirror = Mirror(charter, lambda: items, ["doc", "folder"])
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
    mirror = Mirror(charter, lambda: [item("doc", "kept")], ["folder", "doc"])
    repaired = mirror.repair(mirror.preview())
    assert summary(repaired) == [("changed", "kept"), ("removed", "lost"), ("removed", "inner"), ("removed", "outer")]
    assert mirror.preview() == []


def test_repair_makes_only_what_was_previewed_and_is_still_needed(charter):
    charter.apply([item("doc", "committed-later")])
    items = [item("doc", "missing"), item("doc", "renamed", name="Old")]
    mirror = Mirror(charter, lambda: items, ["doc"])
    preview = mirror.preview()
    assert summary(preview) == [("created", "missing"), ("created", "renamed"), ("removed", "committed-later")]
    items[1:] = [item("doc", "renamed", name="New"), item("doc", "committed-later")]
    assert summary(mirror.repair(preview)) == [("created", "missing")]
    assert summary(mirror.preview()) == [("created", "renamed")]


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
    mirror = Mirror(charter, lambda: items, [], ["user", "group", "member", "grant"], {"viewer": ["docs.doc.read"]})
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
        charter, lambda: items, ["doc"], ["user", "group", "member", "grant"], {"viewer": ["docs.doc.read"]}
    )
    mirror.repair(mirror.preview())
    assert charter.can("ada", "docs.doc.read", "doc:plan")
    assert mirror.preview() == []

    charter.apply([{"member": {"group": "team", "user": "ben"}}])
    assert [(it.outcome, it.change) for it in mirror.preview()] == [("changed", items[2])]

    mirror.repair(mirror.preview())
    assert not charter.can("ben", "docs.doc.read", "doc:plan")
