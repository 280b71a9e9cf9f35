"""A filter as a condition in plain SQL."""

from dataclasses import dataclass
from typing import NamedTuple

from ._columns import Database, KeyType, Lists, parameter, rows_of
from .filter import Filter


class Condition(NamedTuple):
    """SQL in parentheses, and the values of its three placeholders."""

    sql: str
    parameters: list[str]


@dataclass(frozen=True)
class Column:
    """A column, such as `docs.id`. Its name becomes part of the SQL as it is, so never take it from a request."""

    name: str
    type: KeyType = "text"


def postgresql(filter: Filter, id: str | Column, folder: str | Column | None) -> Condition:
    """Returns the condition with the placeholder `%s`, as psycopg takes it. `folder` is None if there is no column."""
    return condition(filter, id, folder, "postgresql", "%s")


def sqlite(filter: Filter, id: str | Column, folder: str | Column | None) -> Condition:
    """Returns the condition with the placeholder `?`. `folder` is None if there is no such column."""
    return condition(filter, id, folder, "sqlite", "?")


def condition(
    filter: Filter, id: str | Column, folder: str | Column | None, database: Database, placeholder: str
) -> Condition:
    if folder is None:
        folder = "CAST(NULL AS text)"
    id = id if isinstance(id, Column) else Column(id)
    folder = folder if isinstance(folder, Column) else Column(folder)
    ids = rows_of(placeholder, id.type, database)
    folders = rows_of(placeholder, folder.type, database)
    everything = "TRUE OR " if filter.all else ""
    top = f" OR {folder.name} IS NULL" if filter.top else ""
    folder_allows = f"{_as_spelled(folder, database)} IN {folders}{top}"
    sql = f"({everything}{_as_spelled(id, database)} IN {ids} OR (({folder_allows}) AND {id.name} NOT IN {ids}))"
    lists = Lists.of(filter, id.type, folder.type)
    parameters = [
        parameter(lists.allow, id.type, database),
        parameter(lists.parents, folder.type, database),
        parameter(lists.deny, id.type, database),
    ]
    return Condition(sql, parameters)


def _as_spelled(column: Column, database: Database) -> str:
    # If a column of integers is taken for text, PostgreSQL refuses the query. SQLite would let `007` allow the row 7.
    return f"CAST({column.name} AS text)" if database == "sqlite" and column.type == "text" else column.name
