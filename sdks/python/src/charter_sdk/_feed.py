"""Where a feed stands, and what it asks next. Both clients use it, so this file has no I/O."""

from typing import get_args
from urllib.parse import urlencode

from ._calls import Call, container_name, named_object
from ._replies import list_of, member, optional, time
from .errors import CharterError, Unavailable, invalid_argument
from .feed import FeedCause, FeedChange, FeedPage, FeedRow, FeedStart

WAIT_SECONDS = 20
OUTAGE_PAUSE_SECONDS = 1


def feed_query(permission: str, type: str | None, within: str | None, start: FeedStart) -> dict[str, str]:
    if start not in get_args(FeedStart):
        raise invalid_argument("start", "must be `state` or `now`")
    query = {"permission": permission, "start": start}
    if type is not None:
        query["type"] = type
    if within is not None:
        query["folder"] = container_name(named_object(within, "within"))
    return query


class FeedPosition:
    def __init__(self, query: dict[str, str], cursor: str | None) -> None:
        self._query = query
        self._cursor = cursor
        self._last_page: FeedPage | None = None

    def pause_seconds(self) -> float:
        if self._last_page is None or self._last_page.outage is None:
            return 0
        return self._last_page.outage.retry_after or OUTAGE_PAUSE_SECONDS

    def call(self) -> Call[FeedPage]:
        # The server waits only after the consumer was told that it has caught up, so that this news is not delayed.
        has_caught_up = self._last_page is not None and self._last_page.caught_up
        wait_seconds = WAIT_SECONDS if has_caught_up else 0
        query = self._query | {"wait": str(wait_seconds)}
        if self._cursor:
            query["cursor"] = self._cursor
        path = f"access-changes?{urlencode(query)}"
        return Call("GET", path, None, read_page, is_applications_own=True, feed_wait_seconds=wait_seconds)

    def advance(self, page: FeedPage) -> FeedPage:
        self._cursor = page.cursor
        self._last_page = page
        return page

    def recover(self, error: CharterError) -> FeedPage | None:
        """Returns a page that reports an outage, or None if the state is loaded again. Raises any other error."""
        if error.code == "history_replaced" and self._cursor and self._query["start"] == "state":
            self._cursor = None
            return None
        # Before the first page, the address may simply be wrong.
        if not isinstance(error, Unavailable) or self._last_page is None:
            raise error
        cursor = self._last_page.cursor
        self._last_page = FeedPage(reset=False, changes=[], cursor=cursor, caught_up=False, outage=error)
        return self._last_page


def read_page(body: object) -> FeedPage:
    return FeedPage(
        reset=member(body, "reset", bool),
        changes=[read_change(change) for change in list_of(body, "changes", dict)],
        cursor=member(body, "cursor", str),
        caught_up=member(body, "caught_up", bool),
    )


def read_change(body: object) -> FeedChange:
    return FeedChange(
        version=member(body, "version", int),
        at=time(body, "at"),
        cause=read_cause(member(body, "cause", dict)),
        lost=[read_row(row) for row in list_of(body, "lost", dict)],
        gained=[read_row(row) for row in list_of(body, "gained", dict)],
        continues=member(body, "continues", bool),
    )


def read_cause(body: object) -> FeedCause:
    return FeedCause(
        kind=member(body, "kind", str),
        event=optional(body, "event", str),
        actor_id=optional(body, "actor_id", str),
        actor=optional(body, "actor", str),
        reason=optional(body, "reason", str),
        began=list_of(body, "began", str, may_be_absent=True),
        ended=list_of(body, "ended", str, may_be_absent=True),
    )


def read_row(body: object) -> FeedRow:
    return FeedRow(
        user_id=member(body, "user_id", str),
        user=optional(body, "user", str),
        object_id=optional(body, "object_id", str),
        type=optional(body, "type", str),
        object=optional(body, "object", str),
        renamed=optional(body, "renamed", bool) or False,
    )
