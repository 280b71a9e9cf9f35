"""A column of UUIDs or integers doesn't keep the spelling of a key: `007` comes back as `7`."""

import re
from contextlib import suppress
from uuid import UUID

_PREFIX = "[a-z][a-z_:-]*"
# These match a value with a word in front, such as `doc-7`.
PREFIXED_INTEGER = re.compile(_PREFIX + "[0-9]+", re.IGNORECASE)
PREFIXED_UUID = re.compile(_PREFIX + "[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}", re.IGNORECASE)


def as_uuid(key: str) -> UUID | None:
    try:
        return UUID(key.strip().lower())
    except ValueError:
        return None


def as_integer(key: str) -> int | None:
    # PostgreSQL also reads `0x1F` and `1_000`, and SQLite `7.0` and `1e3`.
    for base in (10, 0):
        with suppress(ValueError):
            return int(key, base)
    try:
        number = float(key)
    except ValueError:
        return None
    return int(number) if number.is_integer() else None


def printed_forms(key: str) -> list[str]:
    """Returns the key as a database prints it if it is a UUID, and if it is an integer."""
    return [str(value) for value in (as_uuid(key), as_integer(key)) if value is not None]
