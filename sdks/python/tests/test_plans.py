"""A page of a list reads at most three times as much as the best query that could be written by hand.

The other SDKs write the same condition, as the shared cases show, so these plans are theirs too.
"""

from contextlib import closing
from dataclasses import dataclass, replace
from functools import cache

import large_tables
import pytest
import sqlalchemy as sa
from django.db import connections, models, transaction
from large_tables import PROJECTS, key_of, reads_of

from charter_sdk import Filter, sql
from charter_sdk import django as django_adapter
from charter_sdk import sqlalchemy as sqlalchemy_adapter

NEWEST = "ORDER BY updated DESC LIMIT 50"
NOTHING = Filter(False, False, frozenset(), frozenset(), frozenset(), complete=True, policy_version=1)
FIELD = {"text": models.TextField, "bigint": models.BigIntegerField, "uuid": models.UUIDField}
# PostgreSQL considers a generic plan from the sixth execution on.
EXECUTIONS = 10


@dataclass(frozen=True)
class User:
    projects: range
    shares: range
    exceptions: range


USERS = {
    "two projects": User(projects=range(11, 13), shares=range(70, 71), exceptions=range(5011, 5012)),
    "200 shares": User(projects=range(0), shares=range(1000, 401_000, 2000), exceptions=range(0)),
    "half of the rows": User(projects=range(0, PROJECTS, 2), shares=range(71, 72), exceptions=range(5010, 5011)),
}


@dataclass
class Tasks:
    engine: sa.Engine
    table: sa.Table
    key_type: str
    has_hyphens: bool = False

    def filter_of(self, user):
        projects, shares, exceptions = (frozenset(key_of(n, self.key_type) for n in it) for it in vars(user).values())
        return replace(NOTHING, container_parents={"project": projects}, allow=shares, deny=exceptions)

    def page(self, condition):
        return f"SELECT updated, title FROM {self.table.name} WHERE {condition} {NEWEST}"

    def measure(self, cursor, run):
        """Returns the times of the rows that `run` returns, and how much it reads."""
        rows = []
        reads = reads_of(lambda: rows.extend(run()), cursor, self.engine.name, self.table.name)
        return [row[0] for row in rows], reads

    def measure_query(self, query, *parameters):
        with closing(self.engine.raw_connection()) as connection:
            cursor = connection.cursor()
            return self.measure(cursor, lambda: fetched(cursor, query, *parameters))

    def by_hand(self, user):
        """Returns the page, and the reads of the best of three queries."""

        def listed(numbers):
            keys = [key_of(number, self.key_type) for number in numbers or [large_tables.ROWS]]
            if self.key_type == "uuid" and not self.has_hyphens:
                keys = [key.replace("-", "") for key in keys]
            return f"({', '.join(keys if self.key_type == 'bigint' else map(repr, keys))})"

        is_shared = f"id IN {listed(user.shares)}"
        inherits = f"project_id IN {listed(user.projects)} AND id NOT IN {listed(user.exceptions)}"
        rows = f"SELECT updated, title FROM {self.table.name} WHERE"
        if len(user.projects) == PROJECTS // 2:
            # The CASE keeps each database from looking up 250,000 rows by their projects.
            queries = [self.page(f"CASE WHEN {is_shared} OR {inherits} THEN 1 ELSE 0 END = 1")]
        else:
            queries = [self.page(f"{is_shared} OR {inherits}"), f"{rows} {is_shared} UNION {rows} {inherits} {NEWEST}"]
        return min(map(self.measure_query, queries), key=lambda result: result[1])

    def assert_as_good_as_by_hand(self, user, measured):
        page, reads = measured
        expected_page, best_reads = self.by_hand(user)
        print(f"{reads} reads, and {best_reads} by hand")
        assert len(page) == 50
        assert page == expected_page
        assert 0 < reads <= 3 * best_reads

    def condition_of(self, user, placeholder):
        id, project = (sql.Column(name, self.key_type) for name in ["id", "project_id"])
        columns = {"parents": {"project": project}, "private": "is_private"}
        return sql.condition(self.filter_of(user), id, None, self.engine.name, placeholder, **columns)


def fetched(cursor, query, *parameters):
    cursor.execute(query, *parameters)
    return cursor.fetchall()


@pytest.fixture(scope="module")
def tasks_on(list_engines):
    @cache
    def tasks_on(database, key_type, has_hyphens=False):
        engine = list_engines[database]
        if has_hyphens:
            return Tasks(engine, large_tables.add_hyphens(engine, tasks_on(database, key_type).table), key_type, True)
        return Tasks(engine, large_tables.create(engine, f"tasks_{key_type}", key_type), key_type)

    return tasks_on


@pytest.fixture(params=FIELD)
def key_type(request):
    return request.param


@pytest.fixture
def tasks(tasks_on, list_engine, key_type):
    return tasks_on(list_engine.name, key_type)


@pytest.fixture
def plain_tasks(tasks_on, tasks):
    """MySQL has no type for UUIDs. SQLAlchemy and Django store 32 digits, and other programs 36 characters."""
    is_uuid_on_mysql = (tasks.engine.name, tasks.key_type) == ("mysql", "uuid")
    return tasks_on("mysql", "uuid", has_hyphens=True) if is_uuid_on_mysql else tasks


@pytest.fixture(params=USERS)
def user(request):
    return USERS[request.param]


def test_plain_sql(plain_tasks, user):
    tasks = plain_tasks
    condition = tasks.condition_of(user, "?" if tasks.engine.name == "sqlite" else "%s")
    tasks.assert_as_good_as_by_hand(user, tasks.measure_query(tasks.page(condition.sql), condition.parameters))


def test_sqlalchemy(tasks, user):
    columns = tasks.table.c
    parents = {"project": columns.project_id}
    allowed = sqlalchemy_adapter.allowed(tasks.filter_of(user), columns.id, parents=parents, private=columns.is_private)
    query = sa.select(columns.updated, columns.title).where(allowed).order_by(columns.updated.desc()).limit(50)
    with tasks.engine.connect() as connection:
        measured = tasks.measure(connection.connection.cursor(), lambda: connection.execute(query))
    tasks.assert_as_good_as_by_hand(user, measured)


@cache
def django_model(key_type):
    meta = type("Meta", (), {"app_label": f"plans_{key_type}", "db_table": f"tasks_{key_type}"})
    fields = {
        "id": FIELD[key_type](primary_key=True),
        "project_id": FIELD[key_type](null=True),
        "is_private": models.BooleanField(null=True),
        "updated": models.BigIntegerField(),
        "title": models.TextField(),
    }
    return type("Task", (models.Model,), {"__module__": __name__, "Meta": meta, **fields})


def test_django(tasks, user, django_databases):
    allowed = django_adapter.allowed(
        tasks.filter_of(user), "pk", parents={"project": "project_id"}, private="is_private"
    )
    rows = django_model(tasks.key_type).objects.using(tasks.engine.name).filter(allowed)
    page = rows.order_by("-updated").values_list("updated", "title")[:50]
    with transaction.atomic(tasks.engine.name), connections[tasks.engine.name].cursor() as cursor:
        measured = tasks.measure(cursor, lambda: page)
    tasks.assert_as_good_as_by_hand(user, measured)


def executor_of(cursor, database, query):
    """Prepares a query with `?` on the server, and returns a function that executes it."""
    if database == "sqlite":
        # The driver keeps each statement that it has prepared.
        return lambda parameters: fetched(cursor, query, parameters)
    if database == "postgresql":
        return lambda parameters: cursor.execute(query.replace("?", "%s"), parameters, prepare=True).fetchall()
    cursor.execute("PREPARE page FROM %s", [query])

    def execute(parameters):
        names = [f"@p{place}" for place in range(len(parameters))]
        cursor.execute(f"SET {', '.join(f'{name} = %s' for name in names)}", parameters)
        return fetched(cursor, f"EXECUTE page USING {', '.join(names)}")

    return execute


def measure_prepared(tasks, user, *settings):
    """Executes one statement for other users with lists of the same lengths, and then measures it for the user."""
    condition = tasks.condition_of(user, "?")
    with closing(tasks.engine.raw_connection()) as connection:
        cursor = connection.cursor()
        for setting in settings:
            cursor.execute(setting)
        execute = executor_of(cursor, tasks.engine.name, tasks.page(condition.sql))
        for shift in range(1, EXECUTIONS):
            other = User(*(range(it.start + shift, it.stop + shift, it.step) for it in vars(user).values()))
            other_condition = tasks.condition_of(other, "?")
            assert other_condition.sql == condition.sql
            assert len(execute(other_condition.parameters)) == 50
        return tasks.measure(cursor, lambda: execute(condition.parameters))


def test_prepared_statement(plain_tasks, user):
    plain_tasks.assert_as_good_as_by_hand(user, measure_prepared(plain_tasks, user))


def test_generic_plan_of_postgresql(tasks_on, key_type, user):
    tasks = tasks_on("postgresql", key_type)
    tasks.assert_as_good_as_by_hand(
        user, measure_prepared(tasks, user, "SET LOCAL plan_cache_mode = force_generic_plan")
    )


def test_user_without_rows_reads_next_to_nothing(tasks):
    condition = tasks.condition_of(User(range(0), range(0), range(0)), "?" if tasks.engine.name == "sqlite" else "%s")
    page, reads = tasks.measure_query(tasks.page(condition.sql), condition.parameters)
    assert page == []
    assert reads < 10
