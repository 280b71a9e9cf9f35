"""An outbox on SQLAlchemy: changes are stored in the application's transaction, and sent to Charter afterwards."""

from collections.abc import Iterable
from uuid import uuid4

import sqlalchemy as sa

from ._base import Permission
from .client import Charter
from .errors import CharterError, Unauthenticated, Unavailable, invalid_argument
from .items import Change

ITEMS_MAX = 1000


class EntryRefused(Exception):
    """Charter refused the oldest entry. Later ones wait until the cause is mended, or it is discarded."""

    def __init__(self, entry: int, error: CharterError) -> None:
        super().__init__(entry, error)
        self.entry = entry
        self.error = error

    def __str__(self) -> str:
        return f"Charter refused the entry {self.entry} of the outbox: {self.error}"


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

    def add(self, changes: Iterable[Change]) -> sa.Insert:
        """Returns the statement that stores an entry. Execute it after you have written the rows that it describes."""
        items = list(changes)
        if not 1 <= len(items) <= ITEMS_MAX:
            raise invalid_argument("changes", "an entry has 1 to 1,000 items")
        return self.table.insert().values(idempotency_key=uuid4().hex, changes=items)

    def discard(self, entry: int) -> sa.Delete:
        """Returns the statement that deletes an entry."""
        return self.table.delete().where(self.table.c.id == entry)

    def send(self, engine: sa.Engine, charter: Charter[Permission], *, limit: int = 1000) -> int:
        """Sends up to `limit` entries, oldest first, and returns their number. An error leaves the rest for later."""
        sent = 0
        while sent < limit and self._send_oldest(engine, charter):
            sent += 1
        return sent

    def _send_oldest(self, engine: sa.Engine, charter: Charter[Permission]) -> bool:
        columns = self.table.c
        oldest = sa.select(columns.id).order_by(columns.id).limit(1).with_for_update().scalar_subquery()
        # SQLite has no `FOR UPDATE`. A write makes a second sender wait on both databases, which keeps the order.
        lock = self.table.update().where(columns.id == oldest).values(idempotency_key=columns.idempotency_key)
        with engine.begin() as connection:
            entry = connection.execute(lock.returning(self.table)).first()
            if entry is None:
                return False
            try:
                # With the stored key, an attempt that arrives late can't undo a later entry.
                charter.apply(entry.changes, idempotency_key=entry.idempotency_key)
            except (Unavailable, Unauthenticated):
                raise
            except CharterError as error:
                raise EntryRefused(entry.id, error) from error
            connection.execute(self.discard(entry.id))
        return True
