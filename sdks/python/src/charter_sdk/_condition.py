"""The text of a filter's condition. All SDKs write the same text, which sdks/cases/conditions.json holds.

A condition has two parts. The exact part decides about each row, but no database can use an index for it. So a filter
with few keys also gets a narrowing part, which compares the bare columns with the same keys and so finds the user's
rows by the indexes. A collation may let that part find further rows, which the exact part then refuses.

A column may not have its stated type. The exact part fails the query at such a row, so the narrowing part must find
that row too.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from . import _syntax
from ._columns import Database, KeyType, Lists, numbers_among
from ._spellings import is_int64
from .filter import Filter

# With more keys, a page is found sooner by reading the table in its order, and planning the query takes too long.
NARROWING_KEYS_MAX = 1000


class Slot(NamedTuple):
    """A place in the text at which one of the `Lists` is bound."""

    list: int
    is_narrowing: bool


@dataclass(frozen=True)
class Shape:
    """All that the text depends on, besides the database and the names of the columns. It has no key."""

    all: bool
    top: bool
    # The types of the id and then of the parents.
    key_types: tuple[KeyType, ...]
    # The places of the lists that the narrowing part compares, or None for a condition without that part.
    narrowing_lists: tuple[int, ...] | None
    # The places of the lists with a number for which PostgreSQL needs the type `numeric`.
    numeric_lists: tuple[int, ...]

    @staticmethod
    def of(filter: Filter, lists: Lists) -> "Shape":
        selecting = lists.keys[:-1]
        has_parents = len(selecting) > 1
        selects_any_row = filter.all or (filter.top and not has_parents)
        is_narrow = not selects_any_row and sum(map(len, selecting)) <= NARROWING_KEYS_MAX
        return Shape(
            all=filter.all,
            top=filter.top,
            key_types=lists.types[:-1],
            narrowing_lists=tuple(place for place, keys in enumerate(selecting) if keys) if is_narrow else None,
            numeric_lists=tuple(
                place
                for place, keys in enumerate(selecting)
                if lists.types[place] == "bigint" and not all(map(is_int64, numbers_among(keys)))
            ),
        )


@dataclass(frozen=True)
class Writer:
    shape: Shape
    database: Database
    # The id and then the parents.
    columns: Sequence[str]
    private: str | None
    # Returns the placeholders of a slot. It is called in the order of the text.
    bind: Callable[[Slot], str]

    def condition(self) -> str:
        if self.shape.narrowing_lists is None:
            return self._exact()
        return f"({self._narrowing(self.shape.narrowing_lists)} AND {self._exact()})"

    def _narrowing(self, lists: Sequence[int]) -> str:
        def without_parents(end: int) -> list[str]:
            return [f"{parent} IS NULL" for parent in self.columns[1:end]]

        alternatives = []
        for place in lists:
            alternatives.append(" AND ".join([*without_parents(place), self._is_found(place)]))
            if self.database == "sqlite":
                alternatives.append(_syntax.SQLITE_OTHER_TYPES[self.shape.key_types[place]].format(self.columns[place]))
        if self.shape.top:
            alternatives.append(" AND ".join(without_parents(len(self.columns))))
        if self.database == "mysql" and any(self.shape.key_types[place] != "bigint" for place in lists):
            alternatives.append(_syntax.MYSQL_PADS)
        return f"({' OR '.join(alternatives) or _truth(False)})"

    def _is_found(self, place: int) -> str:
        column = self.columns[place]
        key_type = self.shape.key_types[place]
        keys = self.bind(Slot(place, is_narrowing=True))
        if self.database == "mysql":
            return f"{column} IN {keys}"
        if self.database == "sqlite":
            return f"{column} IN (SELECT value FROM json_each({keys}))"
        # PostgreSQL drops a cast to the type that the column has. Some libraries keep a UUID as 32 characters.
        value = column if key_type == "bigint" else f"CAST({column} AS {key_type})"
        return f"{value} = ANY({_array(keys, 'numeric' if place in self.shape.numeric_lists else key_type)})"

    # This part is never NULL, because NULL would hide a row from the negation too.
    def _exact(self) -> str:
        alternatives = [_truth(True)] if self.shape.all else []
        alternatives += [*self._refusals(), self._is_listed(0)]
        is_not_private = [] if self.private is None else [f"{self.private} IS NOT TRUE"]
        inherits = [*is_not_private, self._parent_allows(), self._is_no_exception()]
        alternatives.append(f"({' AND '.join(inherits)})")
        return f"({' OR '.join(alternatives)})"

    def _refusals(self) -> list[str]:
        """Returns alternatives that are false, or fail the query at a row with a value of the wrong type."""
        refusal = _syntax.REFUSALS[self.database]
        wrong_keys = _syntax.WRONG_KEYS[self.database]
        typed_columns = zip(self.columns, self.shape.key_types, strict=True)
        faults = [wrong_keys[key_type].format(column) for column, key_type in typed_columns if key_type in wrong_keys]
        refusals = [refusal.format(fault=" OR ".join(faults), message=_syntax.WRONG_KEY)] if faults else []
        if self.private is not None and self.database in _syntax.WRONG_FLAGS:
            fault = _syntax.WRONG_FLAGS[self.database].format(self.private)
            refusals.append(refusal.format(fault=fault, message=_syntax.WRONG_FLAG))
        return refusals

    def _parent_allows(self) -> str:
        top = _truth(self.shape.top)
        places = range(1, len(self.columns))
        cases = [f"WHEN {self.columns[place]} IS NOT NULL THEN {self._is_listed(place)}" for place in places]
        return f"CASE {' '.join(cases)} ELSE {top} END" if cases else top

    def _is_listed(self, place: int) -> str:
        return f"{self._exact_form(place)} IN {self._rows(place, self.shape.key_types[place])}"

    def _is_no_exception(self) -> str:
        return f"{self._exact_form(0)} NOT IN {self._rows(len(self.columns), self.shape.key_types[0])}"

    def _exact_form(self, place: int) -> str:
        return _syntax.EXACT_FORMS[self.database][self.shape.key_types[place]].format(self.columns[place])

    def _rows(self, place: int, key_type: KeyType) -> str:
        keys = self.bind(Slot(place, is_narrowing=False))
        if self.database == "postgresql":
            # The inner SELECT hides the length. PostgreSQL would search a very long list again for each row.
            return f"(SELECT unnest((SELECT {_array(keys, 'uuid' if key_type == 'uuid' else 'text')})))"
        if self.database == "sqlite":
            return f"(SELECT value FROM json_each({keys}))"
        return f"(SELECT k FROM JSON_TABLE({keys}, '$[*]' COLUMNS (k VARBINARY(256) PATH '$')) AS charter_keys)"


def _array(placeholder: str, element: str) -> str:
    """Every driver can bind a text. PostgreSQL splits it once, while it plans, but would parse an array in each row."""
    texts = f"string_to_array(CAST({placeholder} AS text), chr(10))"
    return texts if element == "text" else f"CAST({texts} AS {element}[])"


def _truth(value: bool) -> str:
    return "1 = 1" if value else "1 = 0"


def has_placeholder_for_each_key(slot: Slot, database: Database) -> bool:
    """MySQL uses an index only for keys that stand in the query one by one. Any other slot has one placeholder."""
    return slot.is_narrowing and database == "mysql"
