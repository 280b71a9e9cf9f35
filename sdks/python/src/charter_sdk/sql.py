"""A filter as a condition in plain SQL."""

from dataclasses import dataclass
from typing import NamedTuple

from ._columns import Database, KeyType, Lists, compared_form, denied_form, parameter, rows_of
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
    # For a row without a folder the condition must be true or false. NULL would hide the row from a negation too.
    top = f"OR {folder.name} IS NULL" if filter.top else f"AND {folder.name} IS NOT NULL"
    is_allowed = f"{compared_form(id.type, database).format(id.name)} IN {ids}"
    folder_allows = f"{compared_form(folder.type, database).format(folder.name)} IN {folders} {top}"
    is_no_exception = f"{denied_form(id.type, database).format(id.name)} NOT IN {ids}"
    sql = f"({everything}{is_allowed} OR (({folder_allows}) AND {is_no_exception}))"
    lists = Lists.of(filter, id.type, folder.type)
    parameters = [
        parameter(lists.allow, id.type, database),
        parameter(lists.parents, folder.type, database),
        parameter(lists.deny, id.type, database),
    ]
    return Condition(sql, parameters)
