"""How the keys of a filter become the parameters of its condition."""

import json
from collections.abc import Sequence

from ._columns import Database, KeyType, fitting, numbers_among
from ._spellings import is_int64

UUID_DIGITS = 32


def parameter(keys: Sequence[str], key_type: KeyType, database: Database, *, is_narrowing: bool) -> str:
    """Returns the keys as the text for one placeholder: a line for each key on PostgreSQL, and otherwise JSON."""
    # On PostgreSQL, both parts of a condition can share a parameter.
    is_sought = is_narrowing or database == "postgresql"
    forms = sought_forms(keys, key_type, database) if is_sought else _exact_forms(keys, key_type, database)
    if database != "sqlite":
        _refuse_padding(forms)
    if database == "postgresql":
        if any("\n" in form for form in forms):
            raise ValueError("a key of a filter can't have a line break")
        return "\n".join(forms)
    has_integers = (database, key_type) == ("sqlite", "bigint")
    values = [int(form) if has_integers and is_int64(form) else form for form in forms]
    return json.dumps(values, separators=(",", ":"))


def sought_forms(keys: Sequence[str], key_type: KeyType, database: Database) -> list[str]:
    """Returns what the narrowing part looks for. That includes keys which only a column of another type could hold."""
    if key_type == "bigint":
        return numbers_among(keys)
    uuids = fitting(keys, key_type) if key_type == "uuid" else []
    if key_type == "uuid" and database == "postgresql":
        return uuids
    # A column of text may have a UUID without hyphens, or in upper case.
    digits = as_digits(uuids)
    return [*keys, *digits, *(form.upper() for form in [*uuids, *digits])]


def _exact_forms(keys: Sequence[str], key_type: KeyType, database: Database) -> list[str]:
    forms = fitting(keys, key_type)
    if key_type != "uuid":
        return forms
    return as_digits(forms) if database == "mysql" else [*forms, *as_digits(forms)]


def as_digits(uuids: Sequence[str]) -> list[str]:
    return [uuid.replace("-", "") for uuid in uuids]


def short_forms(keys: Sequence[str]) -> list[str]:
    """Returns what to look for in a column of MySQL with UUIDs as digits. A longer key stops it using its index."""
    return [form for form in sought_forms(keys, "uuid", "mysql") if len(form) <= UUID_DIGITS]


def long_forms_match(column: str, keys: Sequence[str]) -> str:
    """Returns the SQL that finds UUIDs with hyphens in such a column after all. With LIKE, MySQL keeps the index."""
    uuids = fitting(keys, "uuid")
    matches = [f"{column} LIKE '{form}'" for form in [*uuids, *map(str.upper, uuids)]]
    return f"CHAR_LENGTH({column}) > {UUID_DIGITS} AND ({' OR '.join(matches) or '1 = 0'})"


def _refuse_padding(keys: Sequence[str]) -> None:
    for key in keys:
        if key.endswith(" "):
            raise ValueError(
                f"the filter has the key {key!r}, which ends with a space and so would miss its row in a column of the "
                "type `char(n)`. Tell Charter each id without spaces at its end"
            )
