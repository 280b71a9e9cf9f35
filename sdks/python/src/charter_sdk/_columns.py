"""Matches the lists of a filter with the columns of a table. The adapters share it."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Literal, TypeVar, get_args

from ._spellings import NUMBER, as_integer, as_uuid
from .filter import Filter

KeyType = Literal["text", "bigint", "uuid"]
Database = Literal["postgresql", "sqlite", "mysql"]
AnyColumn = TypeVar("AnyColumn")


class Unstated(Enum):
    """The default of `private`. It differs from None, which says that the table has no private rows."""

    UNSTATED = "unstated"


@dataclass(frozen=True)
class Lists:
    """The lists of a filter for one table: `allow`, then a list for each parent's column, and then `deny`."""

    keys: tuple[list[str], ...]
    # The type of each list's column.
    types: tuple[KeyType, ...]

    @staticmethod
    def of(filter: Filter, id_type: KeyType, key_types: Mapping[str, KeyType]) -> "Lists":
        """Raises a `ValueError` if the filter does not fit the table, because the query would select the wrong rows."""
        types = (id_type, *key_types.values(), id_type)
        if not set(types) <= set(get_args(KeyType)):
            raise ValueError("the type of a key is `text`, `bigint` or `uuid`")
        _require_columns(filter, key_types)
        parents = (sorted(filter.parents_of(name)) for name in key_types)
        lists = (sorted(filter.allow), *parents, _exceptions(filter, id_type))
        for keys, key_type in zip(lists, types, strict=True):
            if key_type == "uuid":
                _require_usual_spelling(keys)
        return Lists(lists, types)


def fitting(keys: Iterable[str], key_type: KeyType) -> list[str]:
    """Leaves out the keys that no row can have, such as the folder `acme` beside a column of integers."""
    return [key for key in keys if as_printed(key, key_type) == key]


def numbers_among(keys: Iterable[str]) -> list[str]:
    return [key for key in keys if NUMBER.fullmatch(key)]


def parent_columns(folder: AnyColumn | None, parents: Mapping[str, AnyColumn] | None) -> dict[str, AnyColumn]:
    """Returns the column for each type of parent, nearest first."""
    if folder is None:
        return dict(parents or {})
    if parents:
        raise TypeError("the order of the parents counts, so give the folder's column in `parents` too")
    return {"folder": folder}


def private_column(private: AnyColumn | Unstated | None, parents: Collection[str]) -> AnyColumn | None:
    if isinstance(private, bool):
        raise TypeError("`private` is a column, or None if the table has no private rows")
    if not isinstance(private, Unstated):
        return private
    if parents:
        raise TypeError(
            "a list with a parent's column needs `private`: give the column that marks private rows, or "
            "`private=None` if the table has no private rows"
        )
    return None


def _require_columns(filter: Filter, parent_types: Collection[str]) -> None:
    named = [name for name, keys in filter.container_parents.items() if keys]
    # A filter for folders also names each allowed folder as a parent. If `allow` has them all, no subfolder inherits.
    lists_each_folder = filter.type == "folder" and filter.parents <= filter.allow
    if filter.parents and filter.root is None and not lists_each_folder:
        named.append("folder")
    for name in named:
        if name not in parent_types:
            raise ValueError(
                f"the filter names a parent of the type `{name}`, and the table has no column for that type: add the "
                f"column to `parents`, or ask for the filter with `parent_types={list(parent_types)}`"
            )


def _exceptions(filter: Filter, id_type: KeyType) -> list[str]:
    """Returns the denied keys as the column prints them. `07` denies the row 7, in case it was meant for that row."""
    # These folders are no rows of the application's database.
    roots = (filter.application_folder, filter.root)
    exceptions = []
    for key in sorted(filter.deny):
        printed = as_printed(key, id_type)
        if printed is not None:
            exceptions.append(printed)
        elif key not in roots:
            raise ValueError(
                f"the filter denies the row {key!r}, which a column of the type `{id_type}` can't hold. The list could "
                "show a private row. Tell Charter each id as the database prints it, and delete an object that is no "
                "row of this table, or give it another type"
            )
    return exceptions


def _require_usual_spelling(keys: Iterable[str]) -> None:
    """A column of text may print a UUID in any spelling, so the row of such a key would be missing from the list."""
    for key in keys:
        if as_printed(key, "uuid") not in (None, key):
            raise ValueError(f"the filter has the key {key!r}. Tell Charter each UUID in lower case with hyphens")


def stated_key_types(folder_type: KeyType | None, key_types: Mapping[str, KeyType] | None) -> dict[str, KeyType]:
    stated = dict(key_types or {})
    if folder_type is not None:
        stated["folder"] = folder_type
    return stated


def unknown_key_type(name: str, argument: str) -> TypeError:
    return TypeError(
        f"the key of a filter is a text, an integer or a UUID, and not a {name}. If the database stores the key as "
        f'Charter has it, give "text", "bigint" or "uuid" in `{argument}`'
    )


def as_printed(key: str, key_type: KeyType) -> str | None:
    """Returns the key as `str` prints the column's value, or None if it is no such value."""
    if key_type == "bigint":
        integer = as_integer(key)
        return None if integer is None else str(integer)
    if key_type == "uuid":
        uuid = as_uuid(key)
        return None if uuid is None else str(uuid)
    return key


def database_named(name: str) -> Database:
    if name == "postgresql":
        return "postgresql"
    if name == "sqlite":
        return "sqlite"
    if name in ("mysql", "mariadb"):
        return "mysql"
    raise NotImplementedError(f"filters work on PostgreSQL, SQLite, MySQL and MariaDB, and not on {name}")
