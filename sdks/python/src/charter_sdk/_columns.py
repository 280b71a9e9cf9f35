"""How the keys of a filter become one parameter of a query, whatever their number. The adapters share it."""

import json
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal
from uuid import UUID

from ._spellings import as_integer, as_uuid
from .filter import Filter

KeyType = Literal["text", "bigint", "uuid"]
Database = Literal["postgresql", "sqlite"]


@dataclass(frozen=True)
class Lists:
    """The lists of a filter, without the keys that their columns can't hold, such as `docs` for a number."""

    allow: list[str]
    parents: list[str]
    deny: list[str]

    @staticmethod
    def of(filter: Filter, id_type: KeyType, folder_type: KeyType) -> "Lists":
        # `07` is another object than `7`, so it allows no row. It does deny the row, in case it was meant for it.
        return Lists(
            allow=[key for key in filter.allow if as_printed(key, id_type) == key],
            parents=[key for key in filter.parents if as_printed(key, folder_type) == key],
            deny=[printed for key in filter.deny if (printed := as_printed(key, id_type)) is not None],
        )


def require_keys_fit(filter: Filter, id_type: KeyType) -> None:
    """Refuses a column that converts its values, if it does not store the ids as Charter has them.

    A column that stores a ULID as a UUID is an example. Every exception of the filter would miss its row.
    """
    for key in filter.allow | filter.deny:
        if as_printed(key, id_type) is None:
            raise ValueError(
                f"Charter has the id {key!r}, which a column of the type `{id_type}` can't hold: "
                "tell Charter each id as the database stores it"
            )


def unknown_key_type(name: str, argument: str) -> TypeError:
    return TypeError(
        f"the key of a filter is a text, an integer or a UUID, and not a {name}. If the database stores the key as "
        f'Charter has it, pass `{argument}="text"`, `"bigint"` or `"uuid"`'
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


def parameter(keys: Iterable[str], key_type: KeyType, database: Database) -> str:
    """Returns the keys as one text, which every driver can bind: an array for PostgreSQL, and JSON for SQLite."""
    if database == "postgresql":
        escaped = (key.replace("\\", "\\\\").replace('"', '\\"') for key in keys)
        return "{" + ",".join(f'"{key}"' for key in escaped) + "}"
    if key_type == "bigint":
        return json.dumps([int(key) for key in keys])
    if key_type == "uuid":
        # SQLAlchemy and Django store a UUID without hyphens, and other programs with them.
        return json.dumps([form for key in keys for form in (key, UUID(key).hex)])
    # A column without a type may hold the key as an integer, and then doesn't convert a text.
    texts = list(keys)
    return json.dumps([*texts, *(int(key) for key in texts if as_printed(key, "bigint") == key)])


def rows_of(placeholder: str, key_type: KeyType, database: Database) -> str:
    """Returns the subquery for `IN` that lists the keys of a `parameter`."""
    if key_type not in ("text", "bigint", "uuid"):
        raise ValueError("the type of a key is `text`, `bigint` or `uuid`")
    if database == "postgresql":
        return f"(SELECT unnest(CAST(CAST({placeholder} AS text) AS {key_type}[])))"
    # SQLite keeps a UUID as text, in the case that it was written in.
    collation = " COLLATE NOCASE" if key_type == "uuid" else ""
    return f"(SELECT value{collation} FROM json_each({placeholder}))"


def compared_form(key_type: KeyType, database: Database) -> str:
    """Returns the SQL around a column, which is `{}`, with which it equals only the key that Charter has for it."""
    if key_type == "bigint":
        return "{}"
    if key_type == "uuid":
        # Some libraries keep a UUID as 32 characters on PostgreSQL too.
        return "CAST({} AS uuid)" if database == "postgresql" else "{}"
    # The column's own collation may ignore case, and so does the type `citext`. If a column of integers is taken for
    # text, PostgreSQL refuses the collation, and SQLite needs the cast: it would let `007` allow the row 7.
    return 'CAST({} COLLATE "C" AS text)' if database == "postgresql" else "CAST({} AS text) COLLATE BINARY"


def denied_form(key_type: KeyType, database: Database) -> str:
    """Returns the same for the exceptions. On SQLite it has no cast, so that `007` still hides the integer 7."""
    return "{} COLLATE BINARY" if (key_type, database) == ("text", "sqlite") else compared_form(key_type, database)


def database_named(name: str) -> Database:
    if name == "postgresql":
        return "postgresql"
    if name == "sqlite":
        return "sqlite"
    raise NotImplementedError(f"filters work on PostgreSQL and SQLite, and not on {name}")
