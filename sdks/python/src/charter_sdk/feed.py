"""What `feed` yields: the changes of access, page by page."""

from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from .errors import Unavailable

FeedStart = Literal["state", "now"]


@dataclass(frozen=True)
class FeedRow:
    """A user and an object. The ids are Charter's, and `user` and `object` are your keys.

    `user` is None for a user whom you may not name. A row about platform-wide access has no object. With `renamed`,
    only a name has changed: the row is lost and then gained again, and the access continues.
    """

    user_id: str
    user: str | None
    object_id: str | None
    type: str | None
    object: str | None
    renamed: bool = False


@dataclass(frozen=True)
class FeedCause:
    """Why access changed. `kind` is `state`, `command`, `time` or `outside`. `began` and `ended` are ids of grants."""

    kind: str
    event: str | None
    actor_id: str | None
    actor: str | None
    reason: str | None
    began: list[str]
    ended: list[str]


@dataclass(frozen=True)
class FeedChange:
    """A change of access. Apply `lost` before `gained`. With `continues`, the next page may have more of its rows."""

    version: int
    at: datetime
    cause: FeedCause
    lost: list[FeedRow]
    gained: list[FeedRow]
    continues: bool


@dataclass(frozen=True)
class FeedPage:
    """Store `cursor` in one transaction with the changes. With `reset`, delete all your rows first.

    A page with `outage` has no changes, and says that Charter did not answer. The feed then tries again.
    """

    reset: bool
    changes: list[FeedChange]
    cursor: str
    caught_up: bool
    outage: Unavailable | None = None
