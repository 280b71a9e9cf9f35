"""An outbox on SQLAlchemy: changes are stored in the application's transaction, and sent to Charter afterwards."""

import logging
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Literal

import sqlalchemy as sa

from ._base import Permission
from ._calls import new_idempotency_key, user_to_act_for
from ._delivery import Delivery, Refusal
from ._pending import without
from .client import Charter
from .errors import CharterError, invalid_argument
from .items import Change

ITEMS_MAX = 1000

_logger = logging.getLogger("charter_sdk")

_State = Literal["new", "pending", "set_aside"]


class EntryRefused(Exception):
    """Charter refused an item that takes access away. The item is sent again until it is accepted or discarded."""

    def __init__(self, entry: int, error: CharterError) -> None:
        super().__init__(entry, error)
        self.entry = entry
        self.error = error

    def __str__(self) -> str:
        return f"Charter refused the entry {self.entry} of the outbox, so access has not been taken away: {self.error}"


@dataclass(frozen=True)
class SetAside:
    """A refused item that is not known to take access away. It is never sent again."""

    entry: int
    change: Change
    user: str | None
    code: str
    detail: str


@dataclass(frozen=True)
class _Entry:
    id: int
    idempotency_key: str
    changes: list[Change]
    user: str | None
    state: _State

    @staticmethod
    def of(row: sa.Row[Any]) -> "_Entry":
        stored: dict[str, Any] = {"changes": row.changes} if isinstance(row.changes, list) else row.changes
        return _Entry(row.id, row.idempotency_key, stored["changes"], stored.get("user"), stored.get("state", "new"))


def _stored(changes: list[Change], user: str | None, state: _State) -> object:
    """Returns the value of the column `changes`. It holds all of an entry, so that the table needs no more columns."""
    return changes if user is None and state == "new" else {"changes": changes, "user": user, "state": state}


class Outbox:
    """Adds its table to your metadata, so that `create_all` and Alembic create it."""

    def __init__(self, metadata: sa.MetaData, name: str = "charter_outbox") -> None:
        self.table = sa.Table(
            name,
            metadata,
            sa.Column("id", sa.BigInteger().with_variant(sa.Integer, "sqlite"), primary_key=True),
            sa.Column("idempotency_key", sa.String(32), nullable=False),
            sa.Column("changes", sa.JSON, nullable=False),
            sqlite_autoincrement=True,
        )
        self._state = sa.func.coalesce(self.table.c.changes["state"].as_string(), "new")

    def add(self, changes: Iterable[Change], *, acting_for: str | None = None) -> sa.Insert:
        """Returns the statement that stores an entry. Execute it after you have written the rows that it describes.

        With `acting_for`, Charter's guards judge that user when the entry is sent.
        """
        items = list(changes)
        if not 1 <= len(items) <= ITEMS_MAX:
            raise invalid_argument("changes", "an entry has 1 to 1,000 items")
        user = None if acting_for is None else user_to_act_for(acting_for)
        return self._insert(_stored(items, user, "new"))

    def discard(self, entry: int) -> sa.Delete:
        """Returns the statement that deletes an entry."""
        return self.table.delete().where(self.table.c.id == entry)

    def set_aside(self, engine: sa.Engine) -> list[SetAside]:
        """Returns the items that were set aside and not discarded, oldest first."""
        with engine.connect() as connection:
            rows = connection.execute(self._entries("set_aside")).all()
        return [SetAside(row.id, **row.changes["refusal"]) for row in rows]

    def send(self, engine: sa.Engine, charter: Charter[Permission], *, limit: int = 1000) -> int:
        """Sends the pending items again, and then up to `limit` new entries, oldest first.

        It returns the number of entries that Charter accepted whole. If an item that takes access away is still
        refused, it raises `EntryRefused` after the other entries were sent. An outage leaves the rest for later.
        """
        accepted = 0
        new_entries = 0
        refused: dict[int, CharterError] = {}
        while new_entries < limit:
            with engine.begin() as connection:
                entry = self._lock_next(connection, refused)
                if entry is None:
                    break
                delivery = self._deliver(connection, charter, entry)
            new_entries += entry.state == "new"
            accepted += delivery.accepted == entry.changes and not delivery.unfinished
            if delivery.pending:
                refused[entry.id] = delivery.pending[0].error
        self._raise_if_still_pending(engine, refused)
        return accepted

    def _lock_next(self, connection: sa.Connection, refused: Iterable[int]) -> _Entry | None:
        columns = self.table.c
        to_send = sa.select(columns.id).where(self._state != "set_aside", columns.id.not_in(list(refused)))
        oldest = to_send.order_by(columns.id).limit(1).with_for_update().scalar_subquery()
        # SQLite has no `FOR UPDATE`. A write makes a second sender wait on both databases, which keeps the order.
        lock = self.table.update().where(columns.id == oldest).values(idempotency_key=columns.idempotency_key)
        row = connection.execute(lock.returning(self.table)).first()
        return None if row is None else _Entry.of(row)

    def _deliver(self, connection: sa.Connection, charter: Charter[Permission], entry: _Entry) -> Delivery:
        # The lock keeps another sender from sending a pending item that this entry is about to replace.
        pending = self._entries("pending").where(self.table.c.id < entry.id).with_for_update()
        earlier_entries = [_Entry.of(row) for row in connection.execute(pending)]
        delivery = Delivery(charter, entry.user, entry.idempotency_key)
        if entry.state == "new":
            delivery.send(entry.changes)
        else:
            delivery.send_again(entry.changes)
        for earlier in earlier_entries:
            self._keep_pending(connection, earlier, without(earlier.changes, delivery.accepted))
        self._keep_pending(connection, entry, [refusal.change for refusal in delivery.pending])
        if delivery.unfinished:
            # The clean-up gets an entry of the application's own, because a user who has left can't send it again.
            connection.execute(self._insert(_stored(delivery.unfinished, None, "pending")))
        for refusal in delivery.set_aside:
            self._put_aside(connection, entry, refusal)
        return delivery

    def _keep_pending(self, connection: sa.Connection, entry: _Entry, changes: list[Change]) -> None:
        if not changes:
            connection.execute(self.discard(entry.id))
        elif entry.state == "new" or changes != entry.changes:
            update = self.table.update().where(self.table.c.id == entry.id)
            connection.execute(update.values(changes=_stored(changes, entry.user, "pending")))

    def _put_aside(self, connection: sa.Connection, entry: _Entry, refusal: Refusal) -> None:
        error = refusal.error
        members = {"change": refusal.change, "user": entry.user, "code": error.code, "detail": error.detail}
        connection.execute(self._insert({"state": "set_aside", "refusal": members}))
        _logger.error("Charter refused an item of the entry %d of the outbox, which is set aside: %s", entry.id, error)

    def _raise_if_still_pending(self, engine: sa.Engine, refused: dict[int, CharterError]) -> None:
        if not refused:
            return
        with engine.connect() as connection:
            still_pending = [row.id for row in connection.execute(self._entries("pending")) if row.id in refused]
        refusals = [EntryRefused(entry, refused[entry]) for entry in still_pending]
        for refusal in refusals:
            _logger.error("%s", refusal)
        if refusals:
            raise refusals[0] from refusals[0].error

    def _entries(self, state: _State) -> sa.Select[Any]:
        return self.table.select().where(self._state == state).order_by(self.table.c.id)

    def _insert(self, stored: object) -> sa.Insert:
        return self.table.insert().values(idempotency_key=new_idempotency_key(), changes=stored)
