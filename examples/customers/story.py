"""A product with two customers, from their first day to the last. docs/integrate/customers.md explains each step."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime, timedelta

from charter_sdk import Charter, NotFound
from charter_sdk.testing import dev_server
from tracker import CATALOG, READ, Tracker


def tell(tracker: Tracker) -> None:
    charter = tracker.charter
    charter.apply({"user": {"external_id": user}} for user in ["ann", "bob", "gus", "sam", "zoe"])
    acme = tracker.add_organisation("Acme", "ann")
    zenith = tracker.add_organisation("Zenith", "zoe")
    # Acme is `organisation:1`, whereas `project:1` and `task:1` belong to Zenith.
    (merger,) = tracker.add_tasks("zoe", tracker.add_project("zoe", zenith), ["Merger"])

    # Ann invites the colleague Bob, who starts a project.
    ann = charter.acting_for("ann")
    ann.apply([{"member": {"customer": "organisation:1", "user": "bob"}}])
    ann.apply([{"group": {"slug": "organisation:1/employees", "members": ["ann", "bob"]}}])
    ann.share("organisation:1", "group:organisation:1/employees", role="writer")
    plan, budget = tracker.add_tasks("bob", tracker.add_project("bob", acme), ["Plan", "Budget"])
    print(f"Bob works for {', '.join(tracker.organisations('bob'))}.")
    for task in [merger, budget]:
        print(f"Bob {'may' if tracker.may_read('bob', task) else 'may not'} read task:{task}.")

    # The guest Gus gets one task, with a role that only Acme has.
    reviewer = "organisation:1/reviewer"
    ann.put_role(reviewer, [READ], name="Reviewer")
    ann.apply([{"member": {"customer": "organisation:1", "user": "gus"}}])
    tracker.share_task("ann", plan, "user:gus", reviewer)
    try:
        tracker.share_task("ann", plan, "user:zoe", reviewer)
    except NotFound:
        print("Acme knows no Zoe.")
    for user in ["bob", "gus", "zoe"]:
        print(f"{user} lists {', '.join(tracker.tasks(user))}.")

    # Sam of the support team gets two hours.
    ann.apply([{"member": {"customer": "organisation:1", "user": "sam"}}])
    ann.share("organisation:1", "user:sam", role=reviewer, expires_at=datetime.now(UTC) + timedelta(hours=2))

    # Bob leaves.
    ann.remove_member("1", "bob", heir="ann")
    for reader in ann.who_can(READ, f"task:{plan}"):
        print(f"{reader['user']['external_id']} reads the plan.")
    for change in ann.history("1"):
        if change["type"] == "group.member_removed":
            actor = change["actor"]["user"]["external_id"]
            print(f"{actor} removed {change['user']['external_id']} from {change['group']['name']}.")

    # Acme ends its contract.
    content = charter.remove_customer("1", dry_run=True)
    print(f"Acme has {content.objects} objects, {content.groups} groups and {content.roles} role.")
    tracker.remove_organisation(acme)
    print("Ann reads the plan." if charter.can("ann", READ, f"task:{plan}") else "The plan is gone.")


if __name__ == "__main__":
    with (
        dev_server(CATALOG) as server,
        Charter(server.url, server.token) as client,
        closing(sqlite3.connect(":memory:")) as database,
    ):
        tell(Tracker(client, database))
