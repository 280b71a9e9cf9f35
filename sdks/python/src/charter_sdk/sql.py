"""A filter as a condition in plain SQL."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

from ._columns import (
    MISFIT_REMEDY,
    Database,
    KeyType,
    Lists,
    compared_form,
    denied_form,
    first_misfit,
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
    key_types = {name: column.type for name, column in columns.items()}
    is_strict = bool(parents)
    lists = Lists.of(filter, id.type, key_types, is_strict=is_strict)

    # The condition is never NULL, because NULL would hide a row from the negation too.
    parent_allows = "TRUE" if filter.top else "FALSE"
    for column in reversed(columns.values()):
        farther = "" if parent_allows == "FALSE" else f" OR ({column.name} IS NULL AND {parent_allows})"
        parent_allows = f"(({is_listed(column)} AND {column.name} IS NOT NULL){farther})"
    exceptions = rows_of(placeholder, id.type, database)
    is_no_exception = f"{denied_form(id.type, database).format(id.name)} NOT IN {exceptions}"

    alternatives = ["TRUE"] if filter.all else []
    if database == "sqlite":
        alternatives += _refusal_of_integers(filter, id, is_strict=is_strict)
    alternatives += [is_listed(id), f"({parent_allows} AND {is_no_exception})"]
    parameters = [
        parameter(lists.allow, id.type, database),
        *(parameter(lists.parents[name], column.type, database) for name, column in columns.items()),
        parameter(lists.deny, id.type, database),
    ]
    return Condition(f"({' OR '.join(alternatives)})", parameters)


def _column(column: str | Column) -> Column:
    return column if isinstance(column, Column) else Column(column)


def _refusal_of_integers(filter: Filter, id: Column, *, is_strict: bool) -> list[str]:
    """Fails the query if an id column that was taken for text has integers, and a denied key could miss its row.

    PostgreSQL refuses such a column by itself. SQLite has no expression that fails, so this misuses a JSON path.
    """
    if id.type != "text" or first_misfit(filter, "bigint", is_strict=is_strict) is None:
        return []
    cause = "a Charter filter denies an id that does not fit its column of the type "
    message = f"'{cause}' || typeof({id.name}) || '. {MISFIT_REMEDY}'"
    return [f"CASE typeof({id.name}) WHEN 'integer' THEN json_extract('{{}}', {message}) END IS NOT NULL"]
