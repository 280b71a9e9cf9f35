"""The rows on which a user has a permission, as a condition on each row's id and folder."""

from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property
from uuid import UUID

from ._spellings import printed_forms

Key = str | int | UUID


@dataclass(frozen=True)
class Filter:
    """Give it to `allowed` of `charter_sdk.sqlalchemy` or `charter_sdk.django`, or to `charter_sdk.sql`."""

    all: bool
    top: bool
    parents: frozenset[str]
    allow: frozenset[str]
    deny: frozenset[str]
    complete: bool
    policy_version: int
    valid_until: datetime | None = None

    def selects(self, id: Key, folder: Key | None) -> bool:
        """Says whether the row is selected. `folder` is None for a row in no folder.

        It can't know the column's type, so an exception such as `007` also hides the row `7`.
        """
        if self.all or str(id) in self.allow:
            return True
        folder_allows = self.top if folder is None else str(folder) in self.parents
        return folder_allows and str(id) not in self._denied_spellings

    @cached_property
    def _denied_spellings(self) -> frozenset[str]:
        return self.deny.union(*map(printed_forms, self.deny))

    def rooted_at(self, folder: str) -> "Filter":
        """Returns the filter for a table whose rows without a folder are in this one, such as `docs`."""
        return replace(self, top=folder in self.parents)
