"""Shows how Charter differs from the application's database, and repairs only what a preview has shown."""

import logging
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Generic

from ._base import Permission
from ._calls import key_list
from ._statement import PAGE_ITEMS, SPARE_SECONDS, kind_list, text_of
from .client import Charter
from .comparison import Comparison, Difference, Kind
from .errors import Conflict, Invalid, invalid_argument
from .items import Change, ObjectItem

__all__ = ["BATCH_ITEMS", "Difference", "Mirror", "RepairIncomplete"]

BATCH_ITEMS = PAGE_ITEMS

_logger = logging.getLogger("charter_sdk")


class RepairIncomplete(Conflict):
    """Charter left some differences alone, and repaired the others. `code` is the reason for the first of them."""

    repaired: Sequence[Difference] = ()
    not_repaired: Sequence[Difference] = ()


@dataclass(frozen=True)
class Mirror(Generic[Permission]):
    """`read` returns the items that should hold in the `container`, each after those that it names.

    It returns all objects of the `complete_types`, so any other object of those types is a difference too. The
    same holds for the `complete_kinds`. `roles` has all roles of the application, each with its permissions.
    Other customers, and other groups and roles of homes, are removed only if the kind `customer` is complete too.
    A repair spares open transactions for `spare_seconds`, as `Charter.compare` does.
    """

    charter: Charter[Permission]
    read: Callable[[], Iterable[Change]]
    complete_types: Sequence[str] = ()
    complete_kinds: Sequence[Kind] = ()
    roles: Mapping[str, Sequence[str]] | None = None
    container: str | None = None
    allow_empty: bool = False
    spare_seconds: int = SPARE_SECONDS

    def __post_init__(self) -> None:
        kind_list(self.complete_kinds, "complete_kinds")
        # Charter compares only for the application, so a repair would silently skip the guards of that user.
        if self.charter._acting_for is not None:
            raise invalid_argument("charter", "must not act for a user")

    def preview(self) -> list[Difference]:
        """Returns the differences, and changes nothing."""
        kinds = {*self.complete_kinds} if self.roles is None else {*self.complete_kinds, "role"}
        source = _Source(self.read, self.roles or {})
        # The `roles` would make Charter take the statement of an empty database for one with items. So that rule is
        # applied below, and only to the differences that this mirror looks for.
        comparison = self.charter.compare(
            source.items, container=self.container, types=self.complete_types, kinds=sorted(kinds), allow_empty=True
        )
        _log_warnings(comparison)
        differences = comparison.differences
        if "customer" not in self.complete_kinds:
            differences = list(_sparing_homes(differences, source.removals))
        if source.is_empty and not self.allow_empty and any(map(self._follows_from_empty_database, differences)):
            raise Invalid("empty", "`read` returned no item: pass `allow_empty=True` if a repair is to remove the rest")
        return differences

    def repair(self, preview: Iterable[Difference]) -> list[Difference]:
        """Compares again, and repairs and returns those differences of the preview that still exist.

        If Charter leaves a difference alone, it repairs the others, and this call then raises `RepairIncomplete`.
        """
        approved = {(difference.outcome, text_of(difference.change)) for difference in preview}
        remaining_at_each_read: list[list[Difference]] = []

        # `compare` calls this after the begin, so Charter leaves alone whatever changes while the database is read.
        def approved_changes() -> list[Change]:
            remaining = [it for it in self.preview() if (it.outcome, text_of(it.change)) in approved]
            remaining_at_each_read.append(remaining)
            return [difference.change for difference in remaining]

        comparison = self.charter.compare(
            approved_changes, container=self.container, repair=True, spare_seconds=self.spare_seconds
        )
        _log_warnings(comparison)
        refused = [difference for difference in comparison.differences if difference.not_repaired is not None]
        repaired = _repaired(remaining_at_each_read, comparison)
        if refused:
            raise _incomplete(repaired, refused)
        return repaired

    def _follows_from_empty_database(self, difference: Difference) -> bool:
        return difference.outcome == "removed" and ("role" not in difference.change or self.roles is None)


class _Source:
    """Joins the items of the database with the `roles`, so that each item comes after those that it names."""

    def __init__(self, read: Callable[[], Iterable[Change]], roles: Mapping[str, Sequence[str]]) -> None:
        self.is_empty = True
        # What the database itself says should not exist.
        self.removals: set[str] = set()
        self._read = read
        self._roles = roles

    def items(self) -> Iterator[Change]:
        unsent = {
            slug: Change(role={"slug": slug, "permissions": key_list(keys)}) for slug, keys in self._roles.items()
        }
        yield from [unsent.pop(slug) for slug in self._roles if not _is_of_home(slug)]
        for change in self._read():
            self.is_empty = False
            if change.get("remove"):
                self.removals.add(text_of(change))
            # A role of a home waits for the first item that names it, because the home comes before that item.
            share = change.get("grant") or change.get("access")
            if share is not None and share.get("role") in unsent:
                yield unsent.pop(share["role"])
            yield change
        yield from unsent.values()


def _sparing_homes(differences: list[Difference], stated_removals: set[str]) -> Iterator[Difference]:
    """A database that does not hold all customers lacks their groups and roles, which must then stay."""
    for difference in differences:
        change = difference.change
        group_or_role = change.get("group") or change.get("role")
        if difference.outcome != "removed" or text_of(change) in stated_removals:
            yield difference
        elif "customer" in change:
            # The container is of a complete type. Charter refuses to remove it alone, so a repair says that it stays.
            container: ObjectItem = {
                "type": change["customer"]["type"],
                "external_id": change["customer"]["external_id"],
            }
            yield replace(difference, change={"object": container, "remove": True})
        elif group_or_role is None or not _is_of_home(group_or_role["slug"]):
            yield difference


def _repaired(remaining_at_each_read: list[list[Difference]], comparison: Comparison) -> list[Difference]:
    """A difference that a commit has ended between two reads was not repaired, and is left out."""
    is_repaired = {text_of(it.change): True for it in remaining_at_each_read[-1]}
    is_repaired |= {text_of(it.change): it.not_repaired is None for it in comparison.differences}
    by_item = {text_of(it.change): it for remaining in remaining_at_each_read for it in remaining}
    return [replace(it, not_repaired=None) for item, it in by_item.items() if is_repaired.get(item)]


def _is_of_home(slug: str) -> bool:
    return "/" in slug


def _log_warnings(comparison: Comparison) -> None:
    for warning in comparison.warnings:
        _logger.warning("%s", warning)


def _incomplete(repaired: list[Difference], refused: list[Difference]) -> RepairIncomplete:
    reason = refused[0].not_repaired
    assert reason is not None
    counts = f"{len(refused)} of {len(refused) + len(repaired)} differences"
    error = RepairIncomplete(reason.code, f"Charter did not repair {counts}, the first because: {reason.detail}")
    error.repaired = repaired
    error.not_repaired = refused
    return error
