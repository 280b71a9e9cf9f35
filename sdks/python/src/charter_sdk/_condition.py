"""The text of a filter's condition. All SDKs write the same text, which sdks/cases/conditions.json holds.

A condition has two parts. The exact part decides about each row, but no database can use an index for it. So a filter
with few keys also gets a narrowing part, which compares the bare columns with the same keys and so finds the user's
rows by the indexes. A collation may let that part find further rows, which the exact part then refuses.
"""

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ._columns import MISFIT_REMEDY, Database, KeyType, Lists, as_printed, first_misfit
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
    # Whether a denied key could miss its row if a column that is taken for text has integers.
    refuses_integers: bool

    @staticmethod
    def of(filter: Filter, lists: Lists, *, is_strict: bool) -> "Shape":
        selecting = lists.keys[:-1]
        has_parents = len(selecting) > 1
        selects_any_row = filter.all or (filter.top and not has_parents)
        key_count = sum(map(len, selecting))
        # Such a filter selects no row, but the exact part must still get to refuse an exception that doesn't fit.
        has_only_exceptions = key_count == 0 and not filter.top and len(lists.keys[-1]) > 0
        is_narrow = not selects_any_row and not has_only_exceptions and key_count <= NARROWING_KEYS_MAX
        has_misfit = lists.types[0] == "text" and first_misfit(filter, "bigint", is_strict=is_strict) is not None
        return Shape(
            all=filter.all,
            top=filter.top,
            key_types=lists.types[:-1],
            narrowing_lists=tuple(place for place, keys in enumerate(selecting) if keys) if is_narrow else None,
            refuses_integers=has_misfit,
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

        alternatives = [[*without_parents(place), self._is_found(place)] for place in lists]
        if self.shape.top:
            alternatives.append(without_parents(len(self.columns)))
        return f"({' OR '.join(map(' AND '.join, alternatives)) or _truth(False)})"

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
        return f"{value} = ANY({_array(keys, key_type)})"

    # This part is never NULL, because NULL would hide a row from the negation too.
    def _exact(self) -> str:
        alternatives = [_truth(True)] if self.shape.all else []
        if self.database == "sqlite" and self.shape.refuses_integers:
            alternatives.append(_refusal_of_integers(self.columns[0]))
        alternatives.append(self._is_listed(0))
        inherits = [*self._is_not_private(), *self._id_has_its_type(), self._parent_allows(), self._is_no_exception()]
        alternatives.append(f"({' AND '.join(inherits)})")
        return f"({' OR '.join(alternatives)})"

    def _is_not_private(self) -> list[str]:
        if self.private is None:
            return []
        # A column of SQLite may hold a text such as `true`, which `IS TRUE` takes for false.
        return [f"COALESCE({self.private}, 0) = 0" if self.database == "sqlite" else f"{self.private} IS NOT TRUE"]

    def _id_has_its_type(self) -> list[str]:
        """Hides a row whose id no denied key could equal, such as a UUID in bytes. PostgreSQL refuses such a column."""
        if self.database == "postgresql":
            return []
        return [_TYPE_CHECKS[self.database][self.shape.key_types[0]].format(self.columns[0])]

    def _parent_allows(self) -> str:
        top = _truth(self.shape.top)
        places = range(1, len(self.columns))
        cases = [f"WHEN {self.columns[place]} IS NOT NULL THEN {self._is_listed(place)}" for place in places]
        return f"CASE {' '.join(cases)} ELSE {top} END" if cases else top

    def _is_listed(self, place: int) -> str:
        key_type = self.shape.key_types[place]
        value = _EXACT_FORMS[self.database][key_type].format(self.columns[place])
        return f"{value} IN {self._rows(place, key_type)}"

    def _is_no_exception(self) -> str:
        key_type = self.shape.key_types[0]
        form = _EXACT_FORMS[self.database][key_type]
        if (self.database, key_type) == ("sqlite", "text"):
            # Without the cast, `007` still hides the row 7 of a column that has integers.
            form = "{} COLLATE BINARY"
        return f"{form.format(self.columns[0])} NOT IN {self._rows(len(self.columns), key_type)}"

    def _rows(self, place: int, key_type: KeyType) -> str:
        keys = self.bind(Slot(place, is_narrowing=False))
        if self.database == "postgresql":
            # The inner SELECT hides the length. PostgreSQL would search a very long list again for each row.
            return f"(SELECT unnest((SELECT {_array(keys, key_type)})))"
        if self.database == "sqlite":
            return f"(SELECT value FROM json_each({keys}))"
        return f"(SELECT k FROM JSON_TABLE({keys}, '$[*]' COLUMNS (k VARBINARY(256) PATH '$')) AS charter_keys)"


# The SQL around a column, with which it equals only the key that Charter has for it, whatever its collation.
_EXACT_FORMS: dict[Database, dict[KeyType, str]] = {
    # The collation also makes PostgreSQL refuse a column of integers that is taken for text.
    "postgresql": {"text": 'CAST({} COLLATE "C" AS text)', "bigint": "{}", "uuid": "CAST({} AS uuid)"},
    # The plus keeps SQLite from using an index for a long list, because it takes each list for a short one.
    "sqlite": {"text": "CAST({} AS text) COLLATE BINARY", "bigint": "+{}", "uuid": "+{} COLLATE NOCASE"},
    "mysql": {
        "text": "CAST(CONVERT({} USING utf8mb4) AS BINARY)",
        # As a number, the text `7th` would equal the key 7.
        "bigint": "CAST({} AS BINARY)",
        "uuid": "CAST(LOWER(REPLACE(CONVERT({} USING utf8mb4), '-', '')) AS BINARY)",
    },
}
_TYPE_CHECKS: dict[Database, dict[KeyType, str]] = {
    "sqlite": {
        "text": "typeof({0}) IN ('text', 'integer')",
        "bigint": "typeof({0}) = 'integer'",
        "uuid": "typeof({0}) = 'text' AND length({0}) IN (32, 36)",
    },
    "mysql": {
        "text": "CHARSET({0}) <> 'binary'",
        "bigint": "CAST({0} AS BINARY) = CAST(CAST({0} AS SIGNED) AS BINARY)",
        "uuid": "CHAR_LENGTH(REPLACE({0}, '-', '')) = 32",
    },
}


def _truth(value: bool) -> str:
    return "1 = 1" if value else "1 = 0"


def _array(placeholder: str, key_type: KeyType) -> str:
    """Every driver can bind a text. PostgreSQL splits it once, while it plans, but would parse an array in each row."""
    texts = f"string_to_array(CAST({placeholder} AS text), chr(10))"
    return texts if key_type == "text" else f"CAST({texts} AS {key_type}[])"


def _refusal_of_integers(id: str) -> str:
    """Returns an alternative that is false or fails. SQLite has no expression that fails, so it misuses a JSON path."""
    cause = "a Charter filter denies an id that does not fit its column of the type "
    message = f"'{cause}' || typeof({id}) || '. {MISFIT_REMEDY}'"
    return f"CASE WHEN typeof({id}) IN ('integer') THEN json_extract('[]', {message}) END IS NOT NULL"


def has_placeholder_for_each_key(slot: Slot, database: Database) -> bool:
    """MySQL uses an index only for keys that stand in the query one by one. Any other slot has one placeholder."""
    return slot.is_narrowing and database == "mysql"


def stored_forms(keys: Sequence[str], key_type: KeyType) -> list[str]:
    """Returns what a column of text may have for the keys. SQLAlchemy and Django store a UUID without hyphens."""
    if key_type != "uuid":
        return list(keys)
    lower_case = [*keys, *as_digits(keys)]
    return lower_case + [form.upper() for form in lower_case]


def as_digits(uuids: Sequence[str]) -> list[str]:
    """Returns the only form for a column that is known to have 32 digits. A longer key stops MySQL using its index."""
    return [uuid.replace("-", "") for uuid in uuids]


def parameter(keys: Sequence[str], key_type: KeyType, database: Database, *, is_narrowing: bool) -> str:
    """Returns the keys as the text for one placeholder: a line for each key on PostgreSQL, and otherwise JSON."""
    if database == "postgresql":
        if any("\n" in key for key in keys):
            raise ValueError("a key of a filter can't have a line break")
        return "\n".join(keys)
    values: Sequence[str | int] = keys
    if key_type == "uuid" and database == "mysql":
        values = as_digits(keys)
    elif key_type == "uuid":
        values = stored_forms(keys, key_type) if is_narrowing else [*keys, *as_digits(keys)]
    elif database == "sqlite":
        # A column without a type may hold a text key as an integer, and then doesn't convert a text.
        integers = [int(key) for key in keys if as_printed(key, "bigint") == key]
        values = integers if key_type == "bigint" else [*keys, *integers]
    return json.dumps(values, separators=(",", ":"))
