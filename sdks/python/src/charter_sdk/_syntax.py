"""The SQL of a condition that differs between the databases. `{0}` stands for a column."""

from ._columns import Database, KeyType

WRONG_KEY = "a key column of a Charter filter does not have its stated type"
WRONG_FLAG = "the private column of a Charter filter is not a boolean"

# With this mode, MySQL returns a column of the type `char(n)` with spaces at its end.
MYSQL_PADS = "FIND_IN_SET('PAD_CHAR_TO_FULL_LENGTH', @@sql_mode) > 0"
# A column of bytes would make the result bytes too, for which MySQL refuses the collation.
_MYSQL_TEXT = "CONCAT({0}, CONVERT('' USING utf8mb4)) COLLATE utf8mb4_bin"
# Only a number takes on this rare character set, so MySQL refuses the collation for a column of text or bytes.
_MYSQL_NUMBER = "CONCAT({0}, _geostd8'') COLLATE geostd8_bin"

# MariaDB would compare a column of decimals with a text as floating numbers, and so miss a long key.
MYSQL_DECIMAL = "CAST({0} AS DECIMAL(65, 10))"

# A column in the form in which it equals only the key that Charter has for it, whatever its collation.
EXACT_FORMS: dict[Database, dict[KeyType, str]] = {
    # The collation also makes PostgreSQL refuse a column of another type that is stated to be text.
    "postgresql": {"text": 'CAST({0} COLLATE "C" AS text)', "bigint": "CAST({0} AS text)", "uuid": "CAST({0} AS uuid)"},
    # The plus keeps SQLite from using an index for a long list, because it takes each list for a short one.
    "sqlite": {"text": "+{0} COLLATE BINARY", "bigint": "+{0}", "uuid": "+{0} COLLATE NOCASE"},
    "mysql": {
        "text": f"CAST({_MYSQL_TEXT} AS BINARY)",
        "bigint": f"CAST({_MYSQL_NUMBER} AS BINARY)",
        "uuid": f"CAST(LOWER(REPLACE({_MYSQL_TEXT}, '-', '')) AS BINARY)",
    },
}

# These are true for a value that does not have the stated type, in a column that the database itself does not refuse.
WRONG_KEYS: dict[Database, dict[KeyType, str]] = {
    "postgresql": {"bigint": "scale({0}) > 0"},
    "sqlite": {
        "text": "typeof({0}) NOT IN ('text', 'null')",
        "bigint": "typeof({0}) NOT IN ('integer', 'null')",
        "uuid": "typeof({0}) NOT IN ('text', 'null') OR length(replace({0}, '-', '')) <> 32",
    },
    "mysql": {
        "text": f"CHARSET({{0}}) = 'binary' OR {MYSQL_PADS} AND ASCII(RIGHT({{0}}, 1)) = 32",
        "bigint": "CAST({0} AS BINARY) <> CAST(CAST({0} AS DECIMAL(65)) AS BINARY)",
        "uuid": "CHAR_LENGTH(REPLACE({0}, '-', '')) <> 32",
    },
}

# The same for the column `private`. PostgreSQL itself refuses any other type than `boolean`.
WRONG_FLAGS: dict[Database, str] = {"sqlite": "+{0} NOT IN (0, 1)", "mysql": "HEX({0}) NOT IN ('0', '1')"}

# SQLite sorts numbers before texts, and texts before bytes. So an index finds the values of the other types.
_SQLITE_NO_TEXT = "likelihood({0} < '', 0.000001) OR likelihood({0} >= x'', 0.000001)"
SQLITE_OTHER_TYPES: dict[KeyType, str] = {
    "text": _SQLITE_NO_TEXT,
    "bigint": "likelihood({0} >= '', 0.000001)",
    "uuid": _SQLITE_NO_TEXT,
}

# These fail the query if `fault` is true, and are false otherwise. SQL has no expression for that, so they provoke an
# error that quotes the message: a text that is no number, a text that is no path, and a sum that is too large.
REFUSALS: dict[Database, str] = {
    "postgresql": "CAST(CASE WHEN {fault} THEN '{message}' END AS integer) IS NOT NULL",
    "sqlite": "json_extract('[]', CASE WHEN {fault} THEN '{message}' END) IS NOT NULL",
    "mysql": "LENGTH('{message}') * CASE WHEN {fault} THEN 1 END + ~0 IS NOT NULL",
}
