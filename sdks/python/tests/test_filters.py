"""Each adapter selects exactly the rows that Charter allows, on each database and for each type of key."""

import random
import sqlite3
from contextlib import closing, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from uuid import UUID

import pytest
import sqlalchemy as sa
from django.db import connections, models
from sqlalchemy import orm
from sqlalchemy.dialects import mssql
from sqlmodel import Field, SQLModel

from charter_sdk import Charter, Filter, sql
from charter_sdk import django as django_adapter
from charter_sdk import sqlalchemy as sqlalchemy_adapter
from charter_sdk.testing import dev_server

CATALOG = Path(__file__).parents[2] / "cases/catalog.yaml"
READ = "docs.doc.read"
USERS = [f"user{number}" for number in range(8)]
NOTHING = Filter(False, False, frozenset(), frozenset(), frozenset(), complete=True, policy_version=1)
ODD_TEXTS = ["'", '"', "\\", "a,b", "{c}", "%s", "?", ":x", "') OR 1=1 --", "a b"]
KEY = {
    "text": lambda number: f"{ODD_TEXTS[number % len(ODD_TEXTS)]}{number}",
    "bigint": lambda number: 2**40 + number,
    "uuid": lambda number: UUID(int=2**127 + 0xABCDEF000000 + number),
}
COLUMN = {"text": sa.String(40), "bigint": sa.BigInteger, "uuid": sa.Uuid}
FIELD = {"text": models.TextField, "bigint": models.BigIntegerField, "uuid": models.UUIDField}
PLAIN_SQL = {"postgresql": sql.postgresql, "sqlite": sql.sqlite, "mysql": sql.mysql, "mariadb": sql.mysql}


@dataclass
class World:
    key_type: str
    table: sa.Table
    model: type[models.Model]
    # the folder of each document, or None for the integration's own
    rows: dict


def django_model(key_type, table=None):
    app_label = table or key_type

    def model(name, table, **fields):
        meta = type("Meta", (), {"app_label": app_label, "db_table": table})
        members = {"__module__": __name__, "Meta": meta, "id": FIELD[key_type](primary_key=True), **fields}
        return type(name, (models.Model,), members)

    folder = models.ForeignKey(model("Folder", "unused"), models.CASCADE, null=True)
    return model("Doc", table or f"docs_{key_type}", folder=folder)


def random_items(key_type):
    """Returns nested folders and documents, some without inheritance, with allows and denies. user0 has no grant."""
    chance = random.Random(key_type)
    folders = [KEY[key_type](number) for number in range(1000, 1008)]
    rows = {KEY[key_type](number): chance.choice([None, *folders]) for number in range(60)}
    parents = {folder: chance.choice([None, *folders[:place]]) for place, folder in enumerate(folders)}
    items = [{"user": {"external_id": user}} for user in USERS]
    for kind, objects in [("folder", parents), ("doc", rows)]:
        for key, parent in objects.items():
            item = {"type": kind, "external_id": str(key), "parent": f"folder:{parent or 'docs'}"}
            items.append({"object": {**item, "inherits": chance.random() > 0.15}})
    scopes = [f"folder:{key}" for key in folders] + [f"doc:{key}" for key in list(rows)[:20]]
    for user in USERS[1:]:
        effects = {scope: chance.choice(["allow", "allow", "deny"]) for scope in chance.sample(scopes, 9)}
        if user == "user1":
            effects["folder:docs"] = "allow"
        for scope, effect in effects.items():
            items.append(
                {"grant": {"subject": f"user:{user}", "permissions": [READ], "scope": scope, "effect": effect}}
            )
    return rows, items


@pytest.fixture(scope="module", params=KEY)
def key_type(request):
    return request.param


@pytest.fixture(scope="module")
def shared(key_type):
    """Each type of key has its own server, so that a filter names only the rows of one table."""
    with dev_server(CATALOG) as server, Charter(server.url, server.token, timeout=60) as client:
        yield client


@pytest.fixture(scope="module")
def world(key_type, shared, list_engines, django_databases):
    rows, items = random_items(key_type)
    shared.apply(items)
    columns = [sa.Column("id", COLUMN[key_type], primary_key=True), sa.Column("folder_id", COLUMN[key_type])]
    table = sa.Table(f"docs_{key_type}", sa.MetaData(), *columns)
    for engine in list_engines.values():
        with engine.begin() as connection:
            table.create(connection)
            connection.execute(table.insert(), [{"id": key, "folder_id": folder} for key, folder in rows.items()])
    return World(key_type, table, django_model(key_type), rows)


def by_sqlalchemy(world, engine, filter, has_folder, is_negated=False):
    columns = world.table.c
    condition = sqlalchemy_adapter.allowed(filter, columns.id, columns.folder_id if has_folder else None, private=None)
    condition = ~condition if is_negated else condition
    with engine.connect() as connection:
        assert not connection.scalars(sa.select(columns.id).where(condition, columns.id.is_(None))).all()
        return set(connection.scalars(sa.select(columns.id).where(condition)))


def by_django(world, engine, filter, has_folder, is_negated=False):
    all_rows = world.model.objects.using(engine.name)
    condition = django_adapter.allowed(filter, "pk", has_folder and "folder", private=None)
    rows = all_rows.exclude(condition) if is_negated else all_rows.filter(condition)
    assert not rows.filter(pk__isnull=True).exists()
    return set(rows.values_list("pk", flat=True))


def by_sql(world, engine, filter, has_folder, is_negated=False):
    folder = has_folder and sql.Column("folder_id", world.key_type)
    condition = PLAIN_SQL[engine.name](filter, sql.Column("id", world.key_type), folder, private=None)
    query = f"SELECT id FROM {world.table.name} WHERE {'NOT' if is_negated else ''} {condition.sql}"
    with engine.connect() as connection:
        parameters = tuple(condition.parameters)
        assert not connection.exec_driver_sql(f"{query} AND id IS NULL", parameters).all()
        keys = connection.exec_driver_sql(query, parameters).scalars().all()
    return {UUID(str(key)) if world.key_type == "uuid" else key for key in keys}


@pytest.fixture(params=[by_sqlalchemy, by_django, by_sql])
def select(request, world, list_engine):
    """Each adapter also checks that a further condition with AND applies to all of the filter."""

    def select(filter, has_folder=True, is_negated=False):
        return request.param(world, list_engine, filter, has_folder or None, is_negated)

    return select


def test_rows_are_those_that_single_checks_allow(select, world, shared):
    filters = {user: shared.filter(user, READ, "doc").rooted_at("docs") for user in USERS}
    assert all(any(getattr(it, name) for it in filters.values()) for name in ["top", "parents", "allow", "deny"])
    for user, filter in filters.items():
        answers = shared.can_each(user, [(READ, f"doc:{key}") for key in world.rows])
        expected = {key for key, is_allowed in zip(world.rows, answers, strict=True) if is_allowed}
        assert select(filter) == expected, user
        assert select(filter, is_negated=True) == set(world.rows) - expected, user
        assert {key for key, folder in world.rows.items() if filter.selects(key, folder)} == expected


def test_empty_lists_select_nothing_and_all_selects_everything(select, world):
    assert select(NOTHING) == set()
    assert select(replace(NOTHING, all=True)) == set(world.rows)
    assert select(replace(NOTHING, all=True), is_negated=True) == set()


def test_table_without_folders_follows_top(select, world):
    first, *others = world.rows
    assert select(replace(NOTHING, top=True, deny=frozenset([str(first)])), has_folder=False) == set(others)
    assert select(replace(NOTHING, allow=frozenset([str(first)])), has_folder=False) == {first}


def test_more_ids_than_a_driver_takes_as_parameters(select, world):
    # PostgreSQL takes 65,535, and SQLite 32,766 by default.
    keys = [str(KEY[world.key_type](number)) for number in range(30, 66_000)]
    expected = {key for key in world.rows if str(key) in keys[:30]}
    assert len(expected) == 30
    assert select(replace(NOTHING, allow=frozenset(keys))) == expected


def test_other_spelling_of_an_exception_hides_its_row(select, world):
    key = next(key for key, folder in world.rows.items() if folder is None)
    other_spelling = {"text": f" {key}", "bigint": f"0{key}", "uuid": str(key).upper()}[world.key_type]
    filter = replace(NOTHING, top=True, deny=frozenset([other_spelling]))
    assert (key in select(filter)) == filter.selects(key, None) == (world.key_type == "text")


def test_key_that_no_row_can_have_is_left_out(select, world):
    key, folder = next((key, folder) for key, folder in world.rows.items() if folder is not None)
    in_folder = {row for row, parent in world.rows.items() if parent == folder}
    strangers = frozenset(["readme", "NULL", "8.5", "9" * 30])
    respelled = {"text": " {}".format, "bigint": "0{}".format, "uuid": "{}0".format}[world.key_type]
    allow = strangers | {respelled(key), f"doc-{key}"}
    parents = strangers | {respelled(folder), f"team-{folder}"}
    assert select(replace(NOTHING, allow=allow, parents=parents)) == set()
    assert select(replace(NOTHING, allow=allow | {str(key)})) == {key}
    assert select(replace(NOTHING, parents=parents | {str(folder)})) == in_folder


@pytest.mark.parametrize("name", ["doc-{}", "my_doc:{}", "T{}", "salaries"])
def test_exception_that_the_column_cannot_hold_is_an_error(select, world, name):
    key = next(key for key, folder in world.rows.items() if folder is None)
    filter = replace(NOTHING, top=True, deny=frozenset([name.format(key)]))
    for has_folder in [True, False]:
        if world.key_type == "text":
            assert key in select(filter, has_folder)
            continue
        with pytest.raises(ValueError, match=f"'{name.format(key)}'.*can't hold.*private row.*the database prints it"):
            select(filter, has_folder)


@pytest.fixture(scope="module")
def numbered_model(django_databases):
    return django_model("bigint", "numbered")


@pytest.mark.parametrize("adapter", [by_sqlalchemy, by_django, by_sql])
def test_integer_columns_are_listed_below_a_customer_with_a_name(adapter, list_engine, numbered_model, charter):
    charter.put_role("admin", ["docs.*"])
    charter.apply([{"user": {"external_id": "ann"}}])
    charter.create_customer("acme", "folder:docs", administrator="ann", role="admin")
    charter.create("folder:17", "folder:acme")
    charter.create("doc:1", "folder:17")
    charter.create("doc:readme", "folder:docs")
    charter.share("doc:readme", "user:ann", permissions=[READ])
    filter = charter.filter("ann", READ, "doc")
    assert (filter.parents, filter.allow) == ({"17", "acme"}, {"readme"})

    columns = [sa.Column(name, sa.Integer) for name in ["id", "folder_id"]]
    world = World("bigint", sa.Table("numbered", sa.MetaData(), *columns), numbered_model, {})
    with filled(list_engine, world.table, [{"id": 1, "folder_id": 17}, {"id": 2, "folder_id": 18}]):
        assert adapter(world, list_engine, filter, True) == {1}


def test_no_column_needs_to_hold_the_folder_of_the_application(select, world, shared):
    filter = shared.filter("user1", READ, "doc")
    assert "docs" in filter.parents
    assert select(filter) == {key for key, folder in world.rows.items() if filter.selects(key, folder)}


@pytest.mark.parametrize(
    ("declared", "id", "stored", "lists", "is_selected"),
    [
        ("integer", sql.Column("id", "bigint"), 7, {"allow": ["007"]}, False),
        ("integer", sql.Column("id", "bigint"), 7, {"allow": ["7", "readme"]}, True),
        ("integer", sql.Column("id", "bigint"), 7, {"deny": ["007"]}, False),
        ("integer", sql.Column("id", "bigint"), -(2**63), {"allow": [str(-(2**63) - 1)]}, False),
        ("", sql.Column("id", "bigint"), 7, {"deny": ["7"]}, False),
        ("text", sql.Column("id", "text"), "7", {"deny": ["007"]}, True),
        ("integer", sql.Column("id", "bigint"), 1000, {"deny": ["1e3"]}, False),
        ("integer", sql.Column("id", "bigint"), 31, {"deny": ["0x1F"]}, False),
        ("text", sql.Column("id", "uuid"), "AB" * 16, {"deny": ["AB" * 16]}, False),
    ],
)
def test_spelling_in_sqlite_never_widens_a_list(declared, id, stored, lists, is_selected):
    filter = replace(NOTHING, top="deny" in lists, **{name: frozenset(keys) for name, keys in lists.items()})
    condition = sql.sqlite(filter, id, None)
    with closing(sqlite3.connect(":memory:")) as database:
        database.execute(f"CREATE TABLE docs (id {declared})")
        database.execute("INSERT INTO docs VALUES (?)", [stored])
        rows = database.execute(f"SELECT id FROM docs WHERE {condition.sql}", condition.parameters).fetchall()
    assert bool(rows) == is_selected


def test_other_types_of_keys_are_refused():
    with pytest.raises(TypeError, match=r"not a Float.*id_type"):
        sqlalchemy_adapter.allowed(NOTHING, sa.column("id", sa.Float), None)
    with pytest.raises(ValueError, match="type of a key"):
        sql.postgresql(NOTHING, sql.Column("id", "text[])) OR (TRUE"), None)


@contextmanager
def filled(engine, table, rows):
    with engine.begin() as connection:
        table.create(connection)
        connection.execute(table.insert(), rows)
    try:
        yield
    finally:
        table.drop(engine)


def ids_of(engine, column, condition):
    with engine.connect() as connection:
        return set(connection.scalars(sa.select(column).where(condition)))


@pytest.fixture(scope="module")
def caseless_model(engines, django_databases):
    with engines["postgresql"].begin() as connection:
        options = "provider = icu, locale = 'und-u-ks-level2', deterministic = false"
        connection.exec_driver_sql(f"CREATE COLLATION nocase ({options})")
    return django_model("text", "caseless")


@pytest.mark.parametrize("adapter", [by_sqlalchemy, by_django, by_sql])
def test_collation_of_the_column_does_not_count(adapter, list_engine, caseless_model):
    caseless = sa.String(collation="nocase").with_variant(sa.String(9, "utf8mb4_general_ci"), "mysql", "mariadb")
    columns = [sa.Column(name, caseless) for name in ["id", "folder_id"]]
    world = World("text", sa.Table("caseless", sa.MetaData(), *columns), caseless_model, {})
    rows = {"ours": "acme", "theirs": "Acme", "plan": "other", "Plan": "other", "memo": "acme", "Memo": "acme"}
    filter = replace(NOTHING, parents=frozenset(["acme"]), allow=frozenset(["plan"]), deny=frozenset(["memo"]))
    with filled(list_engine, world.table, [{"id": id, "folder_id": folder} for id, folder in rows.items()]):
        assert adapter(world, list_engine, filter, True) == {"ours", "plan", "Memo"}


class Note(SQLModel, table=True):
    id: str = Field(primary_key=True)
    folder_id: str | None = None


NOTES = [{"id": "a", "folder_id": "f"}, {"id": "b", "folder_id": "g"}]


def test_text_columns_of_sqlmodel_are_filtered(engine):
    condition = sqlalchemy_adapter.allowed(
        replace(NOTHING, parents=frozenset(["f"])), Note.id, Note.folder_id, private=None
    )
    with filled(engine, Note.__table__, NOTES):
        assert ids_of(engine, Note.id, condition) == {"a"}


def test_loader_criteria_give_each_user_their_rows_or_fail(engine):
    def notes(criteria):
        option = orm.with_loader_criteria(Note, criteria, track_closure_variables=False)
        with orm.Session(engine) as session:
            return {note.id for note in session.scalars(sa.select(Note).options(option))}

    def condition_on(model):
        return sqlalchemy_adapter.allowed(readable, model.id, model.folder_id, private=None)

    with filled(engine, Note.__table__, NOTES):
        for folder, expected in [("f", {"a"}), ("g", {"b"}), ("h", set())]:
            readable = replace(NOTHING, parents=frozenset([folder]))
            assert notes(condition_on(Note)) == expected
            with pytest.raises(TypeError, match="rows of the first user"):
                notes(lambda model: condition_on(model))
            with pytest.raises(TypeError, match="rows of the first user"):
                str(sa.lambda_stmt(lambda: sa.select(Note).where(condition_on(Note))))


def test_uuid_that_is_stored_as_characters_is_filtered(list_engine):
    table = sa.Table("hex_keys", sa.MetaData(), sa.Column("id", sa.Uuid(native_uuid=False)))
    kept, hidden = map(KEY["uuid"], range(2))
    condition = sqlalchemy_adapter.allowed(replace(NOTHING, top=True, deny=frozenset([str(hidden)])), table.c.id, None)
    with filled(list_engine, table, [{"id": kept}, {"id": hidden}]):
        assert ids_of(list_engine, table.c.id, condition) == {kept}


class Ticket(sa.TypeDecorator):
    """`T-7` is stored as 7."""

    impl = sa.Integer
    cache_ok = True

    def process_bind_param(self, value, dialect):
        return int(value.removeprefix("T-"))


def test_column_that_converts_needs_its_type_and_the_stored_keys(engine):
    table = sa.Table("tickets", sa.MetaData(), sa.Column("id", Ticket))

    def all_but(key, **types):
        return sqlalchemy_adapter.allowed(replace(NOTHING, top=True, deny=frozenset([key])), table.c.id, None, **types)

    with pytest.raises(TypeError, match=r"not a Ticket.*id_type"):
        all_but("7")
    for key in ["T-7", "seven"]:
        with pytest.raises(ValueError, match=f"'{key}'"):
            all_but(key, id_type="bigint")
    with filled(engine, table, [{"id": "T-7"}, {"id": "T-8"}]):
        assert ids_of(engine, table.c.id, all_but("7", id_type="bigint")) == {8}


@pytest.fixture(scope="module")
def host_model(django_databases):
    class TicketField(models.IntegerField):
        def from_db_value(self, value, *_):
            return f"T-{value}"

    class Host(models.Model):
        id = models.GenericIPAddressField(primary_key=True)
        ticket = TicketField(null=True)

        class Meta:
            app_label = "hosts"

    return Host


def test_other_fields_of_django_need_their_type_and_the_stored_keys(engine, host_model):
    hosts = host_model.objects.using(engine.name)

    def all_but(key, field, **types):
        condition = django_adapter.allowed(replace(NOTHING, top=True, deny=frozenset([key])), field, None, **types)
        return {host.pk for host in hosts.filter(condition)}

    with connections[engine.name].schema_editor() as editor:
        editor.create_model(host_model)
    hosts.bulk_create(host_model(id=f"192.0.2.{number}", ticket=number) for number in [7, 8])
    assert all_but("192.0.2.7", "pk", id_type="text") == {"192.0.2.8"}
    with pytest.raises(TypeError, match=r"not a GenericIPAddressField.*id_type"):
        all_but("192.0.2.7", "pk")
    for key in ["T-7", "seven"]:
        with pytest.raises(ValueError, match=f"'{key}'"):
            all_but(key, "ticket")


def test_filter_of_an_administrator_fails_where_those_of_other_users_do():
    everything = replace(NOTHING, all=True)
    with pytest.raises(NotImplementedError, match="mssql"):
        sqlalchemy_adapter.allowed(everything, Note.id, None).compile(dialect=mssql.dialect())
    with pytest.raises(TypeError, match="not a Float"):
        sqlalchemy_adapter.allowed(everything, sa.column("id", sa.Float), None)
