"""The rows on which a user has a permission, as a condition on each row's id and parent."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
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
    # `parents` has the folders, and this has the other containers, by their type.
    container_parents: Mapping[str, frozenset[str]] = field(default_factory=dict, hash=False)
    application_folder: str | None = None
    # The arguments with which the filter was requested.
    type: str | None = None
    parent_types: frozenset[str] | None = None
    # The argument of `rooted_at`.
    root: str | None = None

    def selects(self, id: Key, folder: Key | None) -> bool:
        """Says whether the row is selected. `folder` is None for a row in no folder.

        It can't know the column's type, so an exception such as `007` also hides the row `7`.
        """
        if self.container_parents:
            raise ValueError("the filter names containers that are not folders: call `selects_in`")
        return self._selects(id, self.top if folder is None else str(folder) in self.parents_of("folder"))

    def selects_in(self, id: Key, parent: str | None) -> bool:
        """Says the same as `selects` for a row in any container, such as `project:7`."""
        if parent is None:
            return self._selects(id, self.top)
        parent_type, _, key = parent.partition(":")
        if not parent_type or not key:
            raise ValueError("a parent must be written as `type:id`")
        return self._selects(id, key in self.parents_of(parent_type))

    def parents_of(self, type: str) -> frozenset[str]:
        """Returns the containers of a type whose direct children are selected, except the children in `deny`."""
        if self.parent_types is not None and type not in self.parent_types:
            raise ValueError(f"the filter leaves out parents of the type `{type}`: add the type to `parent_types`")
        return self.parents if type == "folder" else self.container_parents.get(type, frozenset())

    def rooted_at(self, folder: str) -> "Filter":
        """Returns the filter for a table whose rows without a parent are in this folder, such as `docs`."""
        return replace(self, top=folder in self.parents_of("folder"), root=folder)

    def _selects(self, id: Key, parent_allows: bool) -> bool:
        return self.all or str(id) in self.allow or (parent_allows and str(id) not in self._denied_spellings)

    @cached_property
    def _denied_spellings(self) -> frozenset[str]:
        return self.deny.union(*map(printed_forms, self.deny))
