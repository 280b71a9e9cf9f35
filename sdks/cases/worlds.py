"""Prints random worlds as JSON, for the tests of each SDK's filters. README.md describes a world."""

import json
import random
from typing import Any

Json = dict[str, Any]

WORLDS = 8
TASKS = 40
READ = "tracker.task.read"
ROOT = "folder:tracker"
CONTAINERS = {"organisation": 2, "folder": 2, "project": 5}
AFFECTS = ["all", "all", "all", "self_only", "children_only", "direct_children_only", "self_and_direct_children"]


def item(reference: str, parent: str, *, inherits: bool = True) -> Json:
    object_type, _, key = reference.partition(":")
    return {"object": {"type": object_type, "external_id": key, "parent": parent, "inherits": inherits}}


def row_of(task: int, parent: str, tree: dict[str, str]) -> Json:
    """A row has the nearest container of each type above it, as in a table that repeats the organisation."""
    row: Json = {"id": task, "parent": parent} | {f"{name}_id": None for name in CONTAINERS}
    while parent != ROOT:
        name, _, key = parent.partition(":")
        row[f"{name}_id"] = row[f"{name}_id"] or int(key)
        parent = tree[parent]
    return row


def grant(chance: random.Random, subject: str, scope: str) -> Json:
    terms = {"subject": subject, "scope": scope, "permissions": [READ]}
    terms["effect"] = chance.choice(["allow", "allow", "allow", "deny"])
    if not scope.startswith("task:"):
        terms["affects"] = chance.choice(AFFECTS)
    if terms.get("affects", "self_only") != "self_only":
        terms["child_types"] = chance.choice(["all", "all", "all", "containers", "objects"])
    return {"grant": terms}


def world(seed: int) -> Json:
    chance = random.Random(seed)
    # The worlds share a server. Within a world, the ids of all types begin at the same number.
    first_id = 1 + seed * TASKS
    tree: dict[str, str] = {}
    for name, count in CONTAINERS.items():
        for key in range(first_id, first_id + count):
            tree[f"{name}:{key}"] = chance.choice([ROOT, *tree])
    rows = [row_of(task, chance.choice([ROOT, *tree]), tree) for task in range(first_id, first_id + TASKS)]
    tasks = {f"task:{row['id']}": row["parent"] for row in rows}
    registered = tree | dict(chance.sample(list(tasks.items()), 8))

    users = [f"user{seed}-{number}" for number in range(4)]
    team = f"team{seed}"
    changes: list[Json] = [{"user": {"external_id": user}} for user in users]
    changes.append({"group": {"slug": team, "members": users[:2]}})
    changes += [item(name, parent, inherits=chance.random() > 0.2) for name, parent in registered.items()]
    for subject in [f"group:{team}", *(f"user:{user}" for user in users)]:
        changes += [grant(chance, subject, scope) for scope in chance.sample([ROOT, *registered], 6)]
    ceilings = [{"ceiling": {"slug": "only", "scope": chance.choice(list(tree)), "excepts": [team]}}]
    registrations = [item(name, parent) for name, parent in tasks.items() if name not in registered]
    return {"users": users, "changes": changes, "ceilings": ceilings, "rows": rows, "registrations": registrations}


if __name__ == "__main__":
    print(json.dumps([world(seed) for seed in range(WORLDS)]))
