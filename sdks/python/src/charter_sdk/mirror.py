"""Compares Charter with the application's database, and repairs what a preview has shown."""

import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Generic, get_args

from . import _calls
from ._base import Permission
from ._surplus import Kind, Surplus
from .client import Charter
from .errors import invalid_argument
from .items import Change

# With the longest keys and names, this many items stay below the limit of a request's body.
BATCH_ITEMS = 500


@dataclass(frozen=True)
class Difference:
    """An item that does not hold, and what a repair does with it: `created`, `changed` or `removed`."""

    outcome: str
    change: Change

    def __str__(self) -> str:
        return f"{self.outcome} {json.dumps(self.change, sort_keys=True)}"


@dataclass(frozen=True)
class Mirror(Generic[Permission]):
    """`read` returns the items that should hold, each after those that it names.

    It returns all objects of the `complete_types`, so any other object of those types is a difference too. The
    same holds for the `complete_kinds`: `user`, `group`, `member` and `grant`. `roles` has all roles of the
    application, each with its permissions.
    """

    charter: Charter[Permission]
    read: Callable[[], Iterable[Change]]
    complete_types: Sequence[str] = ()
    complete_kinds: Sequence[Kind] = ()
    roles: Mapping[str, Sequence[str]] | None = None

    def __post_init__(self) -> None:
        if not set(self.complete_kinds) <= set(get_args(Kind)):
            raise invalid_argument("complete_kinds", "must be a list of `user`, `group`, `member` and `grant`")

    def preview(self) -> list[Difference]:
        """Returns the differences, and changes nothing."""
        roles = [] if self.roles is None else _compare_roles(self.charter, self.roles)
        stated_roles = [difference for difference in roles if difference.outcome != "removed"]
        other_roles = [difference for difference in roles if difference.outcome == "removed"]
        comparison = _Comparison(self.charter, stated_roles)
        # Before the database is read: what is created meanwhile must not look like one too many.
        known = [row for name in self.complete_types for row in comparison.objects(name).values()]
        surplus = Surplus(self.charter, self.complete_kinds)
        stated = set()
        for change in self.read():
            comparison.add(change)
            surplus.note(change)
            stated.update(_names_of(change))
        comparison.ask()
        others = [row for row in known if f"{row['type']}:{row['external_id']}" not in stated]
        # Objects go before users, because a user who owns an object can't be deleted.
        removals = _removals(others) + [Difference("removed", change) for change in surplus.removals()]
        return stated_roles + comparison.differences + removals + other_roles

    def repair(self, preview: Iterable[Difference]) -> list[Difference]:
        """Compares again, and repairs and returns those differences of the preview that still exist."""
        approved = {str(difference) for difference in preview}
        differences = [difference for difference in self.preview() if str(difference) in approved]
        changes = [difference.change for difference in differences]
        for change in changes:
            if "role" in change and not change.get("remove"):
                self.charter.put_role(change["role"]["slug"], change["role"]["permissions"])
        items = [change for change in changes if "role" not in change]
        for first in range(0, len(items), BATCH_ITEMS):
            self.charter.apply(items[first : first + BATCH_ITEMS])
        for change in changes:
            if "role" in change and change.get("remove"):
                self.charter._send(_calls.delete_role(change["role"]["slug"]))
        return differences


def _compare_roles(charter: Charter[Permission], roles: Mapping[str, Sequence[str]]) -> list[Difference]:
    # Charter stores the role `viewer` of the integration `docs` as `docs.viewer`, and takes both names.
    stored = {row["slug"]: row for row in charter.roles()}
    full_slugs = {slug.partition(".")[2]: slug for slug in stored} | {slug: slug for slug in stored}
    differences = []
    for slug, permissions in roles.items():
        row = stored.pop(full_slugs.get(slug), None)
        if row is None or set(row["permissions"]) != set(permissions):
            change = Change(role={"slug": slug, "permissions": list(permissions)})
            differences.append(Difference("created" if row is None else "changed", change))
    return differences + [Difference("removed", Change(role={"slug": slug}, remove=True)) for slug in stored]


class _Comparison(Generic[Permission]):
    """Asks for dry runs. One can't name what an earlier one would create, so such items are judged here."""

    def __init__(self, charter: Charter[Permission], roles: Iterable[Difference]) -> None:
        self.differences: list[Difference] = []
        self._charter = charter
        self._batch: list[Change] = []
        self._outcomes: dict[int, str] = {}
        new_roles = [it.change["role"] for it in roles if it.outcome == "created"]
        self._missing = {f"role:{role['slug']}" for role in new_roles}
        self._objects: dict[str, dict[str, dict[str, Any]]] = {}

    def objects(self, object_type: str) -> dict[str, dict[str, Any]]:
        if object_type not in self._objects:
            self._objects[object_type] = {row["external_id"]: row for row in self._charter.objects(object_type)}
        return self._objects[object_type]

    def add(self, change: Change) -> None:
        if not self._missing.isdisjoint(_references_of(change)):
            self._outcomes[len(self._batch)] = self._judge(change)
        self._batch.append(change)
        if len(self._batch) == BATCH_ITEMS:
            self.ask()

    def ask(self) -> None:
        places = [place for place in range(len(self._batch)) if place not in self._outcomes]
        if places:
            results = self._charter.apply([self._batch[place] for place in places], dry_run=True)
            self._outcomes.update((place, result.outcome) for place, result in zip(places, results, strict=True))
        for place, change in enumerate(self._batch):
            outcome = self._outcomes.pop(place)
            if outcome == "created":
                self._missing.update(_names_of(change))
            if outcome != "unchanged":
                self.differences.append(Difference(outcome, change))
        self._batch.clear()

    def _judge(self, change: Change) -> str:
        exists = self._exists(change)
        if change.get("remove"):
            return "removed" if exists else "unchanged"
        if exists:
            return "changed"
        self._missing.update(_names_of(change))
        return "created"

    def _exists(self, change: Change) -> bool:
        if "object" in change:
            return change["object"]["external_id"] in self.objects(change["object"]["type"])
        if "group" in change:
            (result,) = self._charter.apply([{"group": {"slug": change["group"]["slug"]}}], dry_run=True)
            return result.outcome != "created"
        return False


def _names_of(change: Change) -> list[str]:
    """Returns the names by which later items may refer to this one."""
    if "object" in change:
        return [f"{change['object']['type']}:{change['object']['external_id']}"]
    if "group" in change:
        return [f"group:{change['group']['slug']}"]
    if "user" in change:
        return [f"user:{name}" for name in (change["user"]["external_id"], change["user"].get("username")) if name]
    return []


def _references_of(change: Change) -> list[str]:
    if "object" in change:
        return [change["object"].get("parent") or "", f"user:{change['object'].get('owner', '')}"]
    if "member" in change:
        return [f"group:{change['member']['group']}", f"user:{change['member']['user']}"]
    if "group" in change:
        return [f"user:{name}" for name in change["group"].get("members", [])]
    if "ceiling" in change:
        ceiling = change["ceiling"]
        groups = [*ceiling.get("binds", []), *ceiling.get("excepts", [])]
        return [ceiling["scope"], *(f"group:{name}" for name in groups)]
    share = change.get("grant") or change.get("access")
    return [] if share is None else [share["subject"], share["scope"], f"role:{share.get('role', '')}"]


def _removals(rows: list[dict[str, Any]]) -> list[Difference]:
    # The integration's own folder is no row of the application. Only an empty folder can be removed.
    removable = [row for row in rows if row["type"] != "folder" or row["parent"] is not None]
    removable.sort(key=lambda row: len(row.get("path", [])), reverse=True)
    return [
        Difference("removed", {"object": {"type": row["type"], "external_id": row["external_id"]}, "remove": True})
        for row in removable
    ]
