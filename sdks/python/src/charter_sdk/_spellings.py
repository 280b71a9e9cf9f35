"""A column of UUIDs or integers doesn't keep the spelling of a key: `007` comes back as `7`."""

import re
from contextlib import suppress
from uuid import UUID

# A numeric column may print a value like this, such as `7`, `00007` or `7.50`.
NUMBER = re.compile(r"-?[0-9]+(\.[0-9]+)?")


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


def is_int64(key: str) -> bool:
    """Says whether the key is a signed integer of 64 bits, spelled as a database prints it."""
    integer = as_integer(key)
    return integer is not None and str(integer) == key and -(2**63) <= integer < 2**63


def printed_forms(key: str) -> list[str]:
    """Returns the key as a database prints it if it is a UUID, and if it is an integer."""
    return [str(value) for value in (as_uuid(key), as_integer(key)) if value is not None]
