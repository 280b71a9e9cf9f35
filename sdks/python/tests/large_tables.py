"""Tables of 500,000 tasks in 5,000 projects, and how much of them a query reads on each database."""

from collections.abc import Callable
from pathlib import Path
from typing import Any, Literal
from uuid import UUID

import sqlalchemy as sa

KeyType = Literal["bigint", "uuid", "text"]

ROWS = 500_000
PROJECTS = 5_000
_UUID_PREFIX = "abcdef00000040008000"
_SQLITE_PAGE_BYTES = 4096
_COLUMN_TYPES: dict[KeyType, sa.types.TypeEngine[Any]] = {
    "bigint": sa.BigInteger(),
    "uuid": sa.Uuid(),
    "text": sa.String(40),
}
# The SQL that turns a number into the key that `key_of` returns. MariaDB has that of MySQL.
_KEY_SQL = {
    "postgresql": {"uuid": f"CAST('{_UUID_PREFIX}' || lpad(to_hex({{}}), 12, '0') AS uuid)", "text": "'key-' || {}"},
    "sqlite": {"uuid": f"printf('{_UUID_PREFIX}%012x', {{}})", "text": "'key-' || {}"},
    "mysql": {"uuid": f"concat('{_UUID_PREFIX}', lower(lpad(hex({{}}), 12, '0')))", "text": "concat('key-', {})"},
}


def key_of(number: int, key_type: KeyType) -> str:
    if key_type == "uuid":
        return str(UUID(f"{_UUID_PREFIX}{number:012x}"))
    return f"key-{number}" if key_type == "text" else str(number)


def create(engine: sa.Engine, name: str, key_type: KeyType) -> sa.Table:
    """Creates a table in which the task `n` lies in the project `n % PROJECTS`, with times in another order."""
    table = sa.Table(
        name,
        sa.MetaData(),
        sa.Column("id", _COLUMN_TYPES[key_type], primary_key=True, autoincrement=False),
        sa.Column("project_id", _COLUMN_TYPES[key_type]),
        sa.Column("is_private", sa.Boolean),
        sa.Column("updated", sa.BigInteger, nullable=False),
        sa.Column("title", sa.String(80)),
    )
    key = _KEY_SQL.get(engine.name, _KEY_SQL["mysql"]).get(key_type, "{}").format
    thousand = "WITH RECURSIVE thousand(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM thousand WHERE n < 999)"
    numbers = f"SELECT a.n * 1000 + b.n AS n FROM thousand a, thousand b WHERE a.n < {ROWS // 1000}"
    # The factor has no divisor in common with the number of rows, so each task has another time.
    values = f"{key('n')}, {key(f'(n % {PROJECTS})')}, FALSE, n * 3571 % {ROWS}, 'A title of an ordinary length'"
    with engine.begin() as connection:
        table.create(connection)
        connection.execute(sa.text(f"INSERT INTO {name} {thousand} SELECT {values} FROM ({numbers}) t ORDER BY n"))
        for column in ["project_id", "updated"]:
            connection.exec_driver_sql(f"CREATE INDEX {name}_{column} ON {name} ({column})")
        analyze = "ANALYZE" if engine.name in ("postgresql", "sqlite") else "ANALYZE TABLE"
        connection.exec_driver_sql(f"{analyze} {name}")
    return table


def add_hyphens(engine: sa.Engine, table: sa.Table) -> sa.Table:
    """Copies a table of MySQL whose UUIDs are 32 digits into a table that has them as 36 characters."""
    name = f"hyphenated_{table.name}"
    keys = "bin_to_uuid(unhex(id)), bin_to_uuid(unhex(project_id))"
    with engine.begin() as connection:
        connection.exec_driver_sql(f"CREATE TABLE {name} LIKE {table.name}")
        connection.exec_driver_sql(f"ALTER TABLE {name} MODIFY id char(36), MODIFY project_id char(36)")
        connection.exec_driver_sql(f"INSERT INTO {name} SELECT {keys}, is_private, updated, title FROM {table.name}")
        connection.exec_driver_sql(f"ANALYZE TABLE {name}")
    return table.to_metadata(sa.MetaData(), name=name)


def reads_of(action: Callable[[], object], cursor: Any, database: str, table: str) -> int:  # noqa: ANN401
    """Returns the pages that an action on the cursor's connection reads, or the rows on MySQL and MariaDB."""
    if database == "sqlite":
        # With an empty cache, SQLite reads each page from its file.
        cursor.execute("PRAGMA shrink_memory")

    def so_far() -> int:
        if database == "sqlite":
            bytes_read = Path("/proc/thread-self/io").read_text().split()[1]
            return int(bytes_read) // _SQLITE_PAGE_BYTES
        if database == "postgresql":
            is_its_part = f"relname LIKE '{table}%'"
            cursor.execute(f"SELECT sum(pg_stat_get_xact_blocks_fetched(oid)) FROM pg_class WHERE {is_its_part}")
        else:
            summary = "performance_schema.table_io_waits_summary_by_table"
            is_the_table = f"object_schema = database() AND object_name = '{table}'"
            cursor.execute(f"SELECT count_fetch FROM {summary} WHERE {is_the_table}")
        return int(cursor.fetchone()[0])

    before = so_far()
    action()
    return so_far() - before
