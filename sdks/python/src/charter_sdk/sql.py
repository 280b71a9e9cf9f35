"""A filter as a condition in plain SQL."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

from ._columns import (
    Database,
    KeyType,
    Lists,
    as_printed,
    compared_form,
    denied_form,
    is_misfit,
    parameter,
    parent_columns,
    rows_of,
)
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


def postgresql(
    filter: Filter,
    id: str | Column,
    folder: str | Column | None = None,
    *,
    parents: Mapping[str, str | Column] | None = None,
) -> Condition:
    """Returns the condition with the placeholder `%s`, as psycopg takes it.

    `parents` has a column for each type of parent, nearest first. A row lies in the first parent that is not NULL.
    """
    return condition(filter, id, folder, "postgresql", "%s", parents=parents)


def sqlite(
    filter: Filter,
    id: str | Column,
    folder: str | Column | None = None,
    *,
    parents: Mapping[str, str | Column] | None = None,
) -> Condition:
    """Returns the same as `postgresql` for SQLite, with the placeholder `?`."""
    return condition(filter, id, folder, "sqlite", "?", parents=parents)


def condition(
    filter: Filter,
    id: str | Column,
    folder: str | Column | None,
    database: Database,
    placeholder: str,
    *,
    parents: Mapping[str, str | Column] | None = None,
) -> Condition:
    def is_listed(column: Column) -> str:
        value = compared_form(column.type, database).format(column.name)
        return f"{value} IN {rows_of(placeholder, column.type, database)}"

    id = _column(id)
    columns = {name: _column(column) for name, column in parent_columns(folder, parents).items()}
    lists = Lists.of(filter, id.type, {name: column.type for name, column in columns.items()})

    # The condition is never NULL, because NULL would hide a row from the negation too.
    parent_allows = "TRUE" if filter.top else "FALSE"
    for column in reversed(columns.values()):
        farther = "" if parent_allows == "FALSE" else f" OR ({column.name} IS NULL AND {parent_allows})"
        parent_allows = f"(({is_listed(column)} AND {column.name} IS NOT NULL){farther})"
    exceptions = rows_of(placeholder, id.type, database)
    is_no_exception = f"{denied_form(id.type, database).format(id.name)} NOT IN {exceptions}"

    alternatives = ["TRUE"] if filter.all else []
    if database == "sqlite":
        alternatives += _refusal_of_integers(
            filter, id, lists.allow + [as_printed(key, "bigint") or key for key in lists.deny]
        )
        for name, column in columns.items():
            alternatives += _refusal_of_integers(filter, column, lists.parents[name])
    alternatives += [is_listed(id), f"({parent_allows} AND {is_no_exception})"]
    parameters = [
        parameter(lists.allow, id.type, database),
        *(parameter(lists.parents[name], column.type, database) for name, column in columns.items()),
        parameter(lists.deny, id.type, database),
    ]
    return Condition(f"({' OR '.join(alternatives)})", parameters)


def _column(column: str | Column) -> Column:
    return column if isinstance(column, Column) else Column(column)


def _refusal_of_integers(filter: Filter, column: Column, keys: list[str]) -> list[str]:
    """Fails the query if a column that was taken for text has integers, and a key is no integer.

    PostgreSQL refuses such a column by itself. SQLite has no expression that fails, so this misuses a JSON path.
    """
    if column.type != "text" or not any(is_misfit(filter, key, "bigint") for key in keys):
        return []
    message = f"'a Charter filter names an id that does not fit its column of the type ' || typeof({column.name})"
    return [f"CASE typeof({column.name}) WHEN 'integer' THEN json_extract('{{}}', {message}) END IS NOT NULL"]
