"""Compares Charter with the application's database, and repairs what a preview has shown."""

import json
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Generic

from ._base import Permission
from .client import Charter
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

    It returns all objects of the `complete_types`, so any other object of those types is a difference too.
    """

    charter: Charter[Permission]
    read: Callable[[], Iterable[Change]]
    complete_types: Sequence[str] = ()

    def preview(self) -> list[Difference]:
        """Returns the differences, and changes nothing."""
        comparison = _Comparison(self.charter)
        # Before the database is read: an object that is created meanwhile must not look like one too many.
        known = [row for name in self.complete_types for row in comparison.objects(name).values()]
        stated = set()
        for change in self.read():
            comparison.add(change)
            stated.update(_names_of(change))
        comparison.ask()
        others = [row for row in known if f"{row['type']}:{row['external_id']}" not in stated]
        return comparison.differences + _removals(others)

    def repair(self, preview: Iterable[Difference]) -> list[Difference]:
        """Compares again, and repairs and returns those differences of the preview that still exist."""
        approved = {str(difference) for difference in preview}
        differences = [difference for difference in self.preview() if str(difference) in approved]
        for first in range(0, len(differences), BATCH_ITEMS):
            self.charter.apply(difference.change for difference in differences[first : first + BATCH_ITEMS])
        return differences


class _Comparison(Generic[Permission]):
    """Asks for dry runs. One can't name what an earlier one would create, so such items are judged here."""

    def __init__(self, charter: Charter[Permission]) -> None:
        self.differences: list[Difference] = []
        self._charter = charter
        self._batch: list[Change] = []
        self._outcomes: dict[int, str] = {}
        self._missing: set[str] = set()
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
        item = change.get("object")
        exists = item is not None and item["external_id"] in self.objects(item["type"])
        if change.get("remove"):
            return "removed" if exists else "unchanged"
        if exists:
            return "changed"
        self._missing.update(_names_of(change))
        return "created"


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
    if "grant" in change:
        return [change["grant"]["subject"], change["grant"]["scope"]]
    return []


def _removals(rows: list[dict[str, Any]]) -> list[Difference]:
    # The integration's own folder is no row of the application. Only an empty folder can be removed.
    removable = [row for row in rows if row["type"] != "folder" or row["parent"] is not None]
    removable.sort(key=lambda row: len(row.get("path", [])), reverse=True)
    return [
        Difference("removed", {"object": {"type": row["type"], "external_id": row["external_id"]}, "remove": True})
        for row in removable
    ]
