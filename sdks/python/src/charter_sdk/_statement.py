"""The requests of one comparison, and what they have found. Both clients use it, so this file has no I/O."""

import json
import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial
from typing import cast, get_args

from ._calls import Call, named_object
from ._replies import bad_response, list_of, member, optional, optional_part
from .comparison import Comparison, Difference, Kind, NotRepaired
from .errors import invalid_argument
from .items import Change

# With the longest keys and names, this many items stay below the limit of a request's body.
PAGE_ITEMS = 500
SPARE_SECONDS = 10
SPARE_SECONDS_MAX = 300
# What only Charter has comes after all stated items.
AFTER_ALL_ITEMS = math.inf


@dataclass(frozen=True)
class Found:
    """A difference, with the place of its item among all that `read` gave."""

    place: float
    difference: Difference


@dataclass(frozen=True)
class Reply:
    cursor: str | None
    receipt: str | None
    found: list[Found]
    warnings: list[str]
    read_again_in_ms: int | None


def beginning(
    container: str | None,
    types: Iterable[str],
    kinds: Iterable[Kind],
    repair: bool,
    allow_empty: bool,
    spare_seconds: int,
) -> dict[str, object]:
    """Returns the body of the request that begins a comparison."""
    if isinstance(types, str):
        raise invalid_argument("types", "must be a list of types")
    if type(spare_seconds) is not int or not 0 <= spare_seconds <= SPARE_SECONDS_MAX:
        raise invalid_argument("spare_seconds", f"must be a whole number from 0 to {SPARE_SECONDS_MAX}")
    body = {"types": list(types), "kinds": kind_list(kinds), "dry_run": not repair, "allow_empty": allow_empty}
    if container is not None:
        body["container"] = named_object(container, "container")
    if repair and spare_seconds > 0:
        body["spare_seconds"] = spare_seconds
    return body


class Statement:
    """Send the call of `begin`, then each call that `add` and `end` return, and give each reply to `take`."""

    def __init__(self, beginning: dict[str, object]) -> None:
        # This is set if Charter has left something alone for a transaction that may still be open.
        self.read_again_in_ms: int | None = None
        self._beginning = beginning
        self._cursor: str | None = None
        self._receipts: list[str] = []
        self._sent_count = 0
        self._unsent: list[Change] = []
        self._found: list[Found] = []
        self._warnings: list[str] = []

    def begin(self) -> Call[Reply]:
        return _call(self._beginning, _read_begin)

    def add(self, change: Change) -> Call[Reply] | None:
        """Returns a call when the item has filled a page."""
        self._unsent.append(change)
        return self._page() if len(self._unsent) == PAGE_ITEMS else None

    def end(self) -> Call[Reply] | None:
        """Returns the next call after the last item, or None when Charter has reported all differences."""
        if self._unsent:
            return self._page()
        if self._cursor is None:
            return None
        return _call({"cursor": self._cursor, "receipts": self._receipts}, _read_end)

    def take(self, reply: Reply) -> None:
        self._cursor = reply.cursor
        if reply.receipt is not None:
            self._receipts.append(reply.receipt)
        self._found.extend(reply.found)
        self._warnings.extend(reply.warnings)
        if reply.read_again_in_ms is not None:
            self.read_again_in_ms = max(reply.read_again_in_ms, self.read_again_in_ms or 0)

    def repetition(self) -> "Statement":
        """Returns the statement for the second read. If `read` is used up by then, the statement removes nothing."""
        if self._sent_count == 0:
            return Statement(self._beginning)
        return Statement(self._beginning | {"allow_empty": False})

    def result(self) -> Comparison:
        return Comparison([found.difference for found in self._found], self._warnings)

    def result_with(self, repetition: "Statement") -> Comparison:
        """Returns what this statement has repaired and all that the repetition has found, in the order of the items."""
        found_again = {text_of(found.difference.change) for found in repetition._found}
        repaired = [found for found in self._found if found.difference.not_repaired is None]
        only_here = [found for found in repaired if text_of(found.difference.change) not in found_again]
        in_order = sorted(only_here + repetition._found, key=lambda found: found.place)
        warnings = dict.fromkeys(self._warnings + repetition._warnings)
        return Comparison([found.difference for found in in_order], list(warnings))

    def _page(self) -> Call[Reply]:
        changes = self._unsent
        read = partial(_read_page, changes=changes, first_place=self._sent_count)
        self._sent_count += len(changes)
        self._unsent = []
        return _call({"cursor": self._cursor, "changes": changes}, read)


def text_of(change: Change) -> str:
    return json.dumps(change, sort_keys=True)


def kind_list(kinds: Iterable[Kind]) -> list[Kind]:
    listed = list(kinds)
    if not set(listed) <= set(get_args(Kind)):
        raise invalid_argument("kinds", f"must be a list of these kinds: {', '.join(get_args(Kind))}")
    return listed


def _call(body: object, read: Callable[[object], Reply]) -> Call[Reply]:
    return Call("POST", "comparisons", body, read, is_applications_own=True)


def _read_begin(body: object) -> Reply:
    return _reply(body, member(body, "cursor", str), None, [])


def _read_page(body: object, changes: list[Change], first_place: int) -> Reply:
    found = []
    for row in list_of(body, "differences", dict):
        place = member(row, "item", int)
        if not 0 <= place < len(changes):
            raise bad_response("a difference of the response names an item that the request does not have")
        found.append(Found(first_place + place, _difference(row, changes[place])))
    return _reply(body, member(body, "cursor", str), member(body, "receipt", str), found)


def _read_end(body: object) -> Reply:
    rows = list_of(body, "differences", dict)
    found = [Found(AFTER_ALL_ITEMS, _difference(row, cast(Change, member(row, "change", dict)))) for row in rows]
    return _reply(body, optional(body, "cursor", str), None, found)


def _reply(body: object, cursor: str | None, receipt: str | None, found: list[Found]) -> Reply:
    warnings = list_of(body, "warnings", str, may_be_absent=True)
    return Reply(cursor, receipt, found, warnings, optional(body, "read_again_in_ms", int))


def _difference(row: object, change: Change) -> Difference:
    return Difference(
        outcome=member(row, "outcome", str),
        change=change,
        changed=list_of(row, "changed", str, may_be_absent=True),
        not_repaired=optional_part(row, "not_repaired", _not_repaired),
    )


def _not_repaired(body: object) -> NotRepaired:
    return NotRepaired(member(body, "code", str), optional(body, "detail", str) or "")
