"""A filter as a condition in plain SQL."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple, overload

from ._columns import Database, KeyType, Lists, Unstated, database_named, parent_columns, private_column
from ._condition import Shape, Slot, Writer, has_placeholder_for_each_key
from ._parameters import long_forms_match, parameter, short_forms, sought_forms
from ._syntax import MYSQL_DECIMAL
from .filter import Filter


class Condition(NamedTuple):
    """SQL in parentheses, and the values of its placeholders."""

    sql: str
    parameters: list[str]


@dataclass(frozen=True)
class Column:
    """A column, such as `docs.id`. Its name becomes part of the SQL as it is, so never take it from a request."""

    name: str
    type: KeyType


class _UuidAsDigits(Column):
    """A column of MySQL in which Django keeps UUIDs as 32 digits."""


@dataclass(frozen=True)
class _Adapter:
    """Writes conditions for one database, with the placeholder of its usual driver."""

    database: Database
    placeholder: str

    @overload
    def __call__(self, filter: Filter, id: Column, folder: None = None, *, private: str | None = None) -> Condition: ...

    @overload
    def __call__(
        self,
        filter: Filter,
        id: Column,
        folder: Column | None = None,
        *,
        parents: Mapping[str, Column] | None = None,
        private: str | None,
    ) -> Condition: ...

    def __call__(
        self,
        filter: Filter,
        id: Column,
        folder: Column | None = None,
        *,
        parents: Mapping[str, Column] | None = None,
        private: str | Unstated | None = Unstated.UNSTATED,
    ) -> Condition:
        """Returns the condition on a row's id and parent.

        `parents` has a column for each type of parent, nearest first. A row lies in the first parent that is not NULL.
        `private` names a boolean column, and a row in which it is true gets nothing from its parent. A call with a
        parent's column needs `private`, which is None if the table has no private rows.
        """
        columns = parent_columns(folder, parents)
        private = private_column(private, columns)
        return condition(filter, id, None, self.database, self.placeholder, parents=columns, private=private)


postgresql = _Adapter("postgresql", "%s")
sqlite = _Adapter("sqlite", "?")
# This is also for MariaDB.
mysql = _Adapter("mysql", "%s")


@overload
def condition(
    filter: Filter, id: Column, folder: None, database: Database, placeholder: str, *, private: str | None = None
) -> Condition: ...


@overload
def condition(
    filter: Filter,
    id: Column,
    folder: Column | None,
    database: Database,
    placeholder: str,
    *,
    parents: Mapping[str, Column] | None = None,
    private: str | None,
) -> Condition: ...


def condition(
    filter: Filter,
    id: Column,
    folder: Column | None,
    database: Database,
    placeholder: str,
    *,
    parents: Mapping[str, Column] | None = None,
    private: str | Unstated | None = Unstated.UNSTATED,
) -> Condition:
    """Returns the same as `postgresql` for any of the databases, with a placeholder such as `?`."""
    database = database_named(database)
    columns = parent_columns(folder, parents)
    private = private_column(private, columns)
    selecting_columns = [id, *columns.values()]
    for column in selecting_columns:
        _require_type(column)
    lists = Lists.of(filter, id.type, {name: column.type for name, column in columns.items()})
    parameters: list[str] = []

    def bind_each(forms: list[str], each: str) -> str:
        parameters.extend(forms)
        # Without NULL, MySQL would put a single key in the place of the column in the exact part.
        return f"({', '.join([*[each] * len(forms), 'NULL'])})"

    def bind(slot: Slot) -> str:
        keys = lists.keys[slot.list]
        key_type = lists.types[slot.list]
        if not has_placeholder_for_each_key(slot, database):
            parameters.append(parameter(keys, key_type, database, is_narrowing=slot.is_narrowing))
            return placeholder
        column = selecting_columns[slot.list]
        if isinstance(column, _UuidAsDigits):
            return f"{bind_each(short_forms(keys), placeholder)} OR {long_forms_match(column.name, keys)}"
        each = MYSQL_DECIMAL.format(placeholder) if key_type == "bigint" else placeholder
        return bind_each(sought_forms(keys, key_type, database), each)

    names = [column.name for column in selecting_columns]
    sql = Writer(Shape.of(filter, lists), database, names, private, bind).condition()
    return Condition(sql, parameters)


def _require_type(column: object) -> None:
    if not isinstance(column, Column):
        raise TypeError(f'give the column with its type: `sql.Column({column!r}, "text")`, "bigint" or "uuid"')
