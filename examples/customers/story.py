"""A product with two customers, from their first day to the last. docs/integrate/customers.md explains each step."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

from charter_sdk import Charter, NotFound
from charter_sdk.testing import dev_server

READ = "docs.doc.read"
SHARING = ["core.grant.manage", "core.grant.read", "core.decision.read"]
TEAMS = ["core.group.create", "core.group.manage", "core.group.read"]
ROLES = ["core.role.create", "core.role.edit", "core.role.read"]


def tell(charter: Charter) -> None:
    charter.put_role("admin", ["docs.*", *SHARING, *TEAMS, *ROLES])
    charter.put_role("writer", ["docs.*"])
    charter.apply({"user": {"external_id": user}} for user in ["ann", "bob", "gus", "sam", "zoe"])
    charter.create_customer("acme", "folder:docs", administrator="ann", role="admin")
    charter.create_customer("zenith", "folder:docs", administrator="zoe", role="admin")

    # Ann invites the colleague Bob, who writes a plan.
    ann = charter.acting_for("ann")
    ann.apply([{"member": {"group": "acme/members", "user": "bob"}}])
    ann.apply([{"group": {"slug": "acme/employees", "members": ["ann", "bob"]}}])
    ann.share("folder:acme", "group:acme/employees", role="writer")
    charter.acting_for("bob").create("doc:plan", "folder:acme", role="writer")

    # The guest Gus gets one document, with a role that only Acme has.
    ann.put_role("acme/reviewer", [READ])
    ann.apply([{"member": {"group": "acme/members", "user": "gus"}}])
    ann.share("doc:plan", "user:gus", role="acme/reviewer")
    try:
        ann.share("doc:plan", "user:zoe", role="acme/reviewer")
    except NotFound:
        print("Acme knows no Zoe.")

    # Sam of the support team gets two hours.
    ann.apply([{"member": {"group": "acme/members", "user": "sam"}}])
    ann.share("folder:acme", "user:sam", role="acme/reviewer", expires_at=datetime.now(UTC) + timedelta(hours=2))

    # Bob leaves.
    ann.remove_member("acme", "bob", heir="ann")
    for reader in ann.who_can(READ, "doc:plan"):
        print(f"{reader['user']['external_id']} reads the plan.")
    for change in ann.history("acme"):
        if change["type"] == "group.member_removed":
            actor = change["actor"]["user"].get("external_id", "The application")
            print(f"{actor} removed {change['user']['external_id']} from {change['group']['name']}.")

    # Acme ends its contract.
    content = charter.remove_customer("acme", dry_run=True)
    print(f"Acme has {content.objects} objects, {content.groups} groups and {content.roles} role.")
    charter.remove_customer("acme")
    print("Ann reads the plan." if charter.can("ann", READ, "doc:plan") else "The plan is gone.")


if __name__ == "__main__":
    with dev_server(Path(__file__).with_name("catalog.yaml")) as server, Charter(server.url, server.token) as client:
        tell(client)
