"""Matches the lists of a filter with the columns of a table. The adapters share it."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Literal, TypeVar, get_args

from ._spellings import PREFIXED_INTEGER, PREFIXED_UUID, as_integer, as_uuid
from .filter import Filter

KeyType = Literal["text", "bigint", "uuid"]
Database = Literal["postgresql", "sqlite", "mysql"]
AnyColumn = TypeVar("AnyColumn")

MISFIT_REMEDY = (
    "The list could show a private row. Tell Charter each id as the database prints it, and delete an object that is "
    "no row of this table, or give it another type"
)


@dataclass(frozen=True)
class Lists:
    """The lists of a filter for one table: `allow`, then a list for each parent's column, and then `deny`."""

    keys: tuple[list[str], ...]
    # The type of each list's column.
    types: tuple[KeyType, ...]

    @staticmethod
    def of(filter: Filter, id_type: KeyType, key_types: Mapping[str, KeyType], *, is_strict: bool) -> "Lists":
        """Leaves out the keys that no row can have, such as the folder `acme` beside a column of integers.

        Raises a `ValueError` if the filter does not fit the table, because the query would select the wrong rows.
        """
        types = (id_type, *key_types.values(), id_type)
        if not set(types) <= set(get_args(KeyType)):
            raise ValueError("the type of a key is `text`, `bigint` or `uuid`")
        _require_columns(filter, key_types)
        require_exceptions_fit(filter, id_type, is_strict=is_strict)
        # `07` is another object than `7`. It still denies the row 7, in case it was meant for that row.
        exceptions = [as_printed(key, id_type) or key for key in sorted(filter.deny)]
        lists = [sorted(filter.allow), *(sorted(filter.parents_of(name)) for name in key_types), exceptions]
        return Lists(tuple(map(_fitting, lists, types)), types)


def parent_columns(folder: AnyColumn | None, parents: Mapping[str, AnyColumn] | None) -> dict[str, AnyColumn]:
    """Returns the column for each type of parent, nearest first."""
    if folder is None:
        return dict(parents or {})
    if parents:
        raise TypeError("the order of the parents counts, so give the folder's column in `parents` too")
    return {"folder": folder}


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


def _fitting(keys: Iterable[str], key_type: KeyType) -> list[str]:
    return [key for key in keys if as_printed(key, key_type) == key]


def first_misfit(filter: Filter, id_type: KeyType, *, is_strict: bool) -> str | None:
    """Returns a denied key that may be meant for a row, although the column can't hold it and so can't hide that row.

    That is a value with a prefix, such as `doc-7`. With `is_strict`, it is also any other key, such as `readme`. A call
    with `folder` is not strict, because programs rely on it to leave such a key out.
    """
    prefixed_value = PREFIXED_UUID if id_type == "uuid" else PREFIXED_INTEGER
    # These folders are no rows of the application's database.
    roots = (filter.application_folder, filter.root)
    for key in filter.deny:
        if as_printed(key, id_type) is not None or key in roots:
            continue
        if is_strict or prefixed_value.fullmatch(key):
            return key
    return None


def require_exceptions_fit(filter: Filter, id_type: KeyType, *, is_strict: bool) -> None:
    misfit = first_misfit(filter, id_type, is_strict=is_strict)
    if misfit is not None:
        raise ValueError(
            f"the filter denies the row {misfit!r}, which a column of the type `{id_type}` can't hold. {MISFIT_REMEDY}"
        )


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
        return str(integer) if integer is not None and -(2**63) <= integer < 2**63 else None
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
