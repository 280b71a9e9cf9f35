"""The requests of one comparison, and what they have found. Both clients use it, so this file has no I/O."""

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


@dataclass(frozen=True)
class Reply:
    cursor: str | None
    receipt: str | None
    differences: list[Difference]
    warnings: list[str]


class Statement:
    """Send the call of `begin`, then each call that `add` and `end` return, and give each reply to `take`."""

    def __init__(self) -> None:
        self.comparison = Comparison([], [])
        self._cursor: str | None = None
        self._receipts: list[str] = []
        self._unsent: list[Change] = []

    def begin(
        self, container: str | None, types: Iterable[str], kinds: Iterable[Kind], repair: bool, allow_empty: bool
    ) -> Call[Reply]:
        if isinstance(types, str):
            raise invalid_argument("types", "must be a list of types")
        body = {"types": list(types), "kinds": kind_list(kinds), "dry_run": not repair, "allow_empty": allow_empty}
        if container is not None:
            body["container"] = named_object(container, "container")
        return _call(body, _read_begin)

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
        self.comparison.differences.extend(reply.differences)
        self.comparison.warnings.extend(reply.warnings)

    def _page(self) -> Call[Reply]:
        changes = self._unsent
        self._unsent = []
        return _call({"cursor": self._cursor, "changes": changes}, partial(_read_page, changes=changes))


def kind_list(kinds: Iterable[Kind], argument: str = "kinds") -> list[Kind]:
    listed = list(kinds)
    if not set(listed) <= set(get_args(Kind)):
        raise invalid_argument(argument, f"must be a list of these kinds: {', '.join(get_args(Kind))}")
    return listed


def _call(body: object, read: Callable[[object], Reply]) -> Call[Reply]:
    return Call("POST", "comparisons", body, read, is_applications_own=True)


def _read_begin(body: object) -> Reply:
    return Reply(member(body, "cursor", str), None, [], _warnings(body))


def _read_page(body: object, changes: list[Change]) -> Reply:
    differences = [_difference(row, _stated_item(row, changes)) for row in list_of(body, "differences", dict)]
    return Reply(member(body, "cursor", str), member(body, "receipt", str), differences, _warnings(body))


def _read_end(body: object) -> Reply:
    rows = list_of(body, "differences", dict)
    differences = [_difference(row, cast(Change, member(row, "change", dict))) for row in rows]
    return Reply(optional(body, "cursor", str), None, differences, _warnings(body))


def _warnings(body: object) -> list[str]:
    return list_of(body, "warnings", str, may_be_absent=True)


def _stated_item(row: object, changes: list[Change]) -> Change:
    place = member(row, "item", int)
    if not 0 <= place < len(changes):
        raise bad_response("a difference of the response names an item that the request does not have")
    return changes[place]


def _difference(row: object, change: Change) -> Difference:
    return Difference(
        outcome=member(row, "outcome", str),
        change=change,
        changed=list_of(row, "changed", str, may_be_absent=True),
        not_repaired=optional_part(row, "not_repaired", _not_repaired),
    )


def _not_repaired(body: object) -> NotRepaired:
    return NotRepaired(member(body, "code", str), optional(body, "detail", str) or "")
