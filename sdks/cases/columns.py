"""Prints tables whose columns have unusual types, each with random filters and the rows that they must select.

The tests of each SDK run these on the four databases. README.md describes the output.
"""

import json
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any
from uuid import UUID

POSTGRESQL = ("postgresql",)
SQLITE = ("sqlite",)
MYSQL = ("mysql", "mariadb")
SERVERS = POSTGRESQL + MYSQL
ALL = SQLITE + SERVERS
ROWS = range(1, 13)
FOLDERS = range(21, 25)
RANDOM_FILTERS = 4
PADDING_MODE = "SET sql_mode = CONCAT(@@sql_mode, ',PAD_CHAR_TO_FULL_LENGTH')"

Spelling = Callable[[int], str]


def uuid(number: int) -> str:
    return str(UUID(int=0xABCDEF00_0000_4000_8000_000000000000 + number))


def uuid_digits(number: int) -> str:
    return uuid(number).replace("-", "")


def slug(number: int) -> str:
    return f"A-{number}"


def padded(number: int) -> str:
    return slug(number).ljust(8)


def in_two_cases(number: int) -> str:
    """Gives each pair of neighbours the same letters in another case."""
    return f"{'key' if number % 2 else 'KEY'}-{(number + 1) // 2}"


def around_63_bits(number: int) -> str:
    return str(2**63 - 6 + number)


def of_30_digits(number: int) -> str:
    return str(10**29 + number)


def with_fraction(number: int) -> str:
    return f"{number}.5"


def bytes_of(digits: Spelling) -> Spelling:
    return lambda number: f"x'{digits(number)}'"


def slug_digits(number: int) -> str:
    return slug(number).encode().hex()


@dataclass(frozen=True)
class Keys:
    """A kind of column with keys."""

    name: str
    databases: tuple[str, ...]
    real_type: str
    stated_type: str
    # The key that Charter has for a number.
    key: Spelling
    # Whether each list must succeed. Otherwise a list may fail, but it may not be wrong.
    works: bool = False
    # The SQL for the stored value, if that is not the key in quotes.
    stored: Spelling | None = None
    setting: str | None = None

    def literal(self, number: int | None) -> str:
        if number is None:
            return "NULL"
        return self.stored(number) if self.stored else f"'{self.key(number)}'"


@dataclass(frozen=True)
class Flags:
    """A kind of column that marks private rows, with the SQL for its two values."""

    databases: tuple[str, ...]
    real_type: str
    no: str
    yes: str
    works: bool = False


INTEGERS = Keys("integers", ALL, "bigint", "bigint", str, works=True)
BOOLEANS = Flags(ALL, "boolean", "FALSE", "TRUE", works=True)

KEYS = [
    INTEGERS,
    Keys("texts", ALL, "varchar(40)", "text", slug, works=True),
    Keys("UUIDs", ("postgresql", "mariadb"), "uuid", "uuid", uuid, works=True),
    Keys("UUIDs as text", ALL, "varchar(36)", "uuid", uuid, works=True),
    Keys("UUIDs as digits", ALL, "char(32)", "uuid", uuid, works=True, stored=lambda it: f"'{uuid_digits(it)}'"),
    Keys("UUIDs that Charter has as digits", ALL, "char(32)", "uuid", uuid_digits),
    Keys("UUIDs that Charter has in upper case", ALL, "char(36)", "uuid", lambda it: uuid(it).upper()),
    # Padded keys.
    Keys("keys without their padding", ALL, "char(8)", "text", slug, works=True),
    Keys("keys with their padding", SQLITE, "char(8)", "text", padded, works=True),
    Keys("keys with their padding", SERVERS, "char(8)", "text", padded),
    Keys("keys that the mode pads", MYSQL, "char(8)", "text", slug, setting=PADDING_MODE),
    Keys("padded keys that the mode pads", MYSQL, "char(8)", "text", padded, setting=PADDING_MODE),
    Keys("UUIDs that the mode pads", MYSQL, "char(40)", "uuid", uuid, setting=PADDING_MODE),
    Keys("keys that the mode does not pad", MYSQL, "varchar(8)", "text", slug, works=True, setting=PADDING_MODE),
    Keys("keys that bytes pad", MYSQL, "binary(8)", "text", slug),
    # Unsigned and numeric keys.
    Keys("unsigned integers", MYSQL, "bigint unsigned", "bigint", around_63_bits, works=True),
    Keys("unsigned integers", SERVERS, "numeric(20)", "bigint", around_63_bits, works=True),
    Keys("unsigned integers", SQLITE, "bigint unsigned", "bigint", around_63_bits),
    Keys("long integers", SERVERS, "numeric(30)", "bigint", of_30_digits, works=True),
    Keys("negative integers", ALL, "numeric(9)", "bigint", lambda it: str(-it), works=True),
    Keys("integers with decimals", ALL, "numeric(9, 2)", "bigint", str),
    Keys("integers with their decimals", SERVERS, "numeric(9, 2)", "bigint", "{}.00".format),
    Keys("integers with decimals as text", ALL, "numeric(9, 2)", "text", str),
    Keys("fractions", ALL, "numeric(9, 1)", "bigint", with_fraction),
    Keys("fractions as text", ALL, "numeric(9, 1)", "text", with_fraction),
    Keys("floating integers", ALL, "double precision", "bigint", str),
    Keys("floating fractions", ALL, "double precision", "bigint", with_fraction),
    Keys("integers without their zeros", MYSQL, "int(5) zerofill", "bigint", str),
    Keys("integers with their zeros", MYSQL, "int(5) zerofill", "bigint", "{:05}".format),
    Keys("integers without their zeros as text", MYSQL, "int(5) zerofill", "text", str),
    Keys("integers as bits", MYSQL, "bit(16)", "bigint", str, stored=str),
    # Binary keys.
    Keys("UUIDs as bytes", SQLITE, "blob", "uuid", uuid, stored=bytes_of(uuid_digits)),
    Keys("UUIDs as bytes", MYSQL, "binary(16)", "uuid", uuid, stored=bytes_of(uuid_digits)),
    Keys("UUIDs as bytes", POSTGRESQL, "bytea", "uuid", uuid, stored=lambda it: f"'\\x{uuid_digits(it)}'"),
    Keys("UUIDs as bytes that are stated as text", SQLITE, "blob", "text", uuid, stored=bytes_of(uuid_digits)),
    Keys("UUIDs as bytes that are stated as text", MYSQL, "binary(16)", "text", uuid, stored=bytes_of(uuid_digits)),
    Keys("texts as bytes", SQLITE, "text", "text", slug, stored=bytes_of(slug_digits)),
    Keys("texts as bytes", MYSQL, "varbinary(40)", "text", slug),
    Keys("texts as bytes", POSTGRESQL, "bytea", "text", slug),
    Keys("integers as bytes", SQLITE, "blob", "bigint", str, stored=bytes_of("{:016x}".format)),
    Keys("integers as bytes", MYSQL, "binary(8)", "bigint", str, stored=bytes_of("{:016x}".format)),
    # Keys in columns that ignore case.
    Keys("two cases", POSTGRESQL, "citext", "text", in_two_cases, works=True),
    Keys("two cases", POSTGRESQL, "text COLLATE pg_temp.caseless", "text", in_two_cases, works=True),
    Keys("two cases", SQLITE, "text COLLATE NOCASE", "text", in_two_cases, works=True),
    Keys("two cases", MYSQL, "varchar(9) COLLATE utf8mb4_unicode_ci", "text", in_two_cases, works=True),
    Keys("two cases", MYSQL, "varchar(9) COLLATE utf8mb3_general_ci", "text", in_two_cases, works=True),
    Keys("two cases", MYSQL, "varchar(9) COLLATE latin1_swedish_ci", "text", in_two_cases, works=True),
    Keys("two cases", MYSQL, "varchar(9) COLLATE ascii_general_ci", "text", in_two_cases, works=True),
    Keys("two cases", MYSQL, "varchar(9) COLLATE utf16_general_ci", "text", in_two_cases),
    # Stated types that are not the real types.
    Keys("integers that are stated as text", ALL, "integer", "text", str),
    Keys("integers that are stated as text", SQLITE, "", "text", str, stored=str),
    Keys("integers that are stated as UUIDs", ALL, "integer", "uuid", str),
    Keys("digits that are stated as integers", ALL, "varchar(9)", "bigint", str),
    Keys("digits with zeros that are stated as integers", ALL, "varchar(9)", "bigint", "{:05}".format),
    Keys("texts that are stated as integers", ALL, "varchar(9)", "bigint", slug),
    Keys("texts that are stated as UUIDs", ALL, "varchar(9)", "uuid", slug),
    Keys("UUIDs that are stated as text", ("postgresql", "mariadb"), "uuid", "text", uuid),
    Keys("UUIDs that are stated as integers", ("postgresql", "mariadb"), "uuid", "bigint", uuid),
]

FLAGS = [
    Flags(SQLITE + MYSQL, "integer", "0", "1", works=True),
    Flags(MYSQL, "bit(1)", "0", "1", works=True),
    Flags(POSTGRESQL, "integer", "0", "1"),
    Flags(POSTGRESQL, "bit(1)", "B'0'", "B'1'"),
    Flags(ALL, "integer", "1", "2"),
    Flags(ALL, "char(1)", "'N'", "'Y'"),
    Flags(ALL, "char(1)", "'0'", "'1'"),
    Flags(ALL, "varchar(5)", "'false'", "'true'"),
    Flags(ALL, "varchar(5)", "''", "'x'"),
    Flags(MYSQL, "enum('N', 'Y')", "'N'", "'Y'"),
    Flags(MYSQL, "enum('0', '1')", "'0'", "'1'"),
    Flags(MYSQL, "json", "'false'", "'true'"),
    Flags(SQLITE + MYSQL, "binary(1)", "x'00'", "x'01'"),
]


@dataclass(frozen=True)
class Row:
    number: int
    folder: int | None
    is_private: bool | None


@dataclass(frozen=True)
class Filter:
    """A filter with numbers in the place of keys."""

    top: bool = False
    parents: tuple[int, ...] = ()
    allow: tuple[int, ...] = ()
    deny: tuple[int, ...] = ()

    def selects(self, row: Row) -> bool:
        parent_allows = self.top if row.folder is None else row.folder in self.parents
        return row.number in self.allow or (parent_allows and not row.is_private and row.number not in self.deny)


def filters(chance: random.Random) -> Iterator[Filter]:
    """Begins with each list alone, because another list could find a row that fails the query and so hide a fault."""
    yield Filter(allow=(chance.choice(ROWS),))
    yield Filter(parents=tuple(FOLDERS))
    yield Filter(top=True, parents=tuple(FOLDERS), deny=tuple(chance.sample(ROWS, 6)))
    for _ in range(RANDOM_FILTERS):
        named = chance.sample(ROWS, 6)
        allowed = chance.randrange(4)
        parents = tuple(chance.sample(FOLDERS, chance.randrange(4)))
        yield Filter(chance.random() < 0.3, parents, tuple(named[:allowed]), tuple(named[allowed:]))


def table(name: str, database: str, ids: Keys, folders: Keys, flags: Flags) -> dict[str, Any]:
    chance = random.Random(name)
    places = [None, *FOLDERS]
    marks = [False, False, True, None]
    rows = [Row(number, places[number % len(places)], marks[number % len(marks)]) for number in ROWS]
    flag = {False: flags.no, True: flags.yes, None: "NULL"}
    values = [
        f"({it.number}, {ids.literal(it.number)}, {folders.literal(it.folder)}, {flag[it.is_private]})" for it in rows
    ]
    columns = f"n integer, id {ids.real_type}, folder_id {folders.real_type}, is_private {flags.real_type}"
    setting = ids.setting or folders.setting
    return {
        "name": name,
        "id_type": ids.stated_type,
        "folder_type": folders.stated_type,
        "works": ids.works and folders.works and flags.works,
        "before": [
            *([setting] if setting else []),
            f"CREATE TEMPORARY TABLE unusual ({columns})",
            f"INSERT INTO unusual VALUES {', '.join(values)}",
            *(f"CREATE INDEX unusual_{column} ON unusual ({column})" for column in ["id", "folder_id"]),
        ],
        "after": ["DROP TABLE unusual", *(["SET sql_mode = DEFAULT"] if database in MYSQL else [])],
        "lists": [
            {
                "top": filter.top,
                "parents": [folders.key(number) for number in filter.parents],
                "allow": [ids.key(number) for number in filter.allow],
                "deny": [ids.key(number) for number in filter.deny],
                "selected": [row.number for row in rows if filter.selects(row)],
                "others": [row.number for row in rows if not filter.selects(row)],
            }
            for filter in filters(chance)
        ],
    }


def tables(database: str) -> Iterator[dict[str, Any]]:
    for keys in KEYS:
        if database in keys.databases:
            name = f"{keys.name} in `{keys.real_type}`"
            yield table(f"ids: {name}", database, keys, INTEGERS, BOOLEANS)
            yield table(f"folders: {name}", database, INTEGERS, keys, BOOLEANS)
    for flags in FLAGS:
        if database in flags.databases:
            yield table(
                f"flags: {flags.no} and {flags.yes} in `{flags.real_type}`", database, INTEGERS, INTEGERS, flags
            )


def preparation(database: str) -> list[str]:
    if database != "postgresql":
        return []
    options = "provider = icu, locale = 'und-u-ks-level2', deterministic = false"
    # The tests of several SDKs may share the database, and so create the extension at the same time.
    lock = "PERFORM pg_advisory_xact_lock(hashtext('citext'))"
    citext = f"DO $$ BEGIN {lock}; CREATE EXTENSION IF NOT EXISTS citext; END $$"
    return [citext, f"CREATE COLLATION pg_temp.caseless ({options})"]


if __name__ == "__main__":
    print(json.dumps({it: {"before": preparation(it), "tables": list(tables(it))} for it in ALL}))
