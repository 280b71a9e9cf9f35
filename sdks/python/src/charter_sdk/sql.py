"""A filter as a condition in plain SQL."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

from ._columns import Database, KeyType, Lists, database_named, parent_columns
from ._condition import Shape, Slot, Writer, as_digits, has_placeholder_for_each_key, parameter, stored_forms
from .filter import Filter


class Condition(NamedTuple):
    """SQL in parentheses, and the values of its placeholders."""

    sql: str
    parameters: list[str]


@dataclass(frozen=True)
class Column:
    """A column, such as `docs.id`. Its name becomes part of the SQL as it is, so never take it from a request."""

    name: str
    type: KeyType = "text"


class _UuidAsDigits(Column):
    """A column in which Django keeps UUIDs, on MySQL as 32 digits."""


def postgresql(
    filter: Filter,
    id: str | Column,
    folder: str | Column | None = None,
    *,
    parents: Mapping[str, str | Column] | None = None,
    private: str | None = None,
) -> Condition:
    """Returns the condition with the placeholder `%s`, as psycopg takes it.

    `parents` has a column for each type of parent, nearest first. A row lies in the first parent that is not NULL.
    `private` names a boolean column. A row in which it is true gets nothing from its parent.
    """
    return condition(filter, id, folder, "postgresql", "%s", parents=parents, private=private)


def sqlite(
    filter: Filter,
    id: str | Column,
    folder: str | Column | None = None,
    *,
    parents: Mapping[str, str | Column] | None = None,
    private: str | None = None,
) -> Condition:
    """Returns the same as `postgresql` for SQLite, with the placeholder `?`."""
    return condition(filter, id, folder, "sqlite", "?", parents=parents, private=private)


def mysql(
    filter: Filter,
    id: str | Column,
    folder: str | Column | None = None,
    *,
    parents: Mapping[str, str | Column] | None = None,
    private: str | None = None,
) -> Condition:
    """Returns the same as `postgresql` for MySQL and MariaDB, with the placeholder `%s`."""
    return condition(filter, id, folder, "mysql", "%s", parents=parents, private=private)


def condition(
    filter: Filter,
    id: str | Column,
    folder: str | Column | None,
    database: Database,
    placeholder: str,
    *,
    parents: Mapping[str, str | Column] | None = None,
    private: str | None = None,
) -> Condition:
    """Returns the same as `postgresql` for any of the databases, with a placeholder such as `?`."""
    database = database_named(database)
    id = _column(id)
    columns = {name: _column(column) for name, column in parent_columns(folder, parents).items()}
    key_types = {name: column.type for name, column in columns.items()}
    is_strict = bool(parents)
    lists = Lists.of(filter, id.type, key_types, is_strict=is_strict)
    selecting_columns = [id, *columns.values()]
    parameters: list[str] = []

    def bind(slot: Slot) -> str:
        keys = lists.keys[slot.list]
        key_type = lists.types[slot.list]
        if has_placeholder_for_each_key(slot, database):
            has_digits = isinstance(selecting_columns[slot.list], _UuidAsDigits)
            forms = as_digits(keys) if has_digits else stored_forms(keys, key_type)
            parameters.extend(forms)
            return f"({', '.join([placeholder] * len(forms))})"
        parameters.append(parameter(keys, key_type, database, is_narrowing=slot.is_narrowing))
        return placeholder

    shape = Shape.of(filter, lists, is_strict=is_strict)
    names = [column.name for column in selecting_columns]
    sql = Writer(shape, database, names, private, bind).condition()
    return Condition(sql, parameters)


def _column(column: str | Column) -> Column:
    return column if isinstance(column, Column) else Column(column)
