"""The text of a condition, its column `private`, and the arguments that it needs."""

import json
import re
from dataclasses import replace
from pathlib import Path

import pytest
import sqlalchemy as sa
from django.db import models
from test_filters import NOTHING, filled, ids_of

from charter_sdk import django as django_adapter
from charter_sdk import sql
from charter_sdk import sqlalchemy as sqlalchemy_adapter

CASES = json.loads((Path(__file__).parents[2] / "cases/conditions.json").read_text())


@pytest.mark.parametrize("case", [it for it in CASES if "python" not in it["except"]], ids=lambda it: it["name"])
def test_condition_is_that_of_the_shared_cases(case):
    keys = {parent["type"]: frozenset(parent["keys"]) for parent in case["parents"]}
    numbers = [str(number + 1) for number in range(case["allow_up_to"])]
    lists = {"allow": frozenset(case["allow"] + numbers), "deny": frozenset(case["deny"])}
    folders = keys.pop("folder", frozenset())
    filter = replace(NOTHING, all=case["all"], top=case["top"], parents=folders, container_parents=keys, **lists)
    id = sql.Column("id", case["id_type"])
    parents = {it["type"]: sql.Column(f"{it['type']}_id", it["key_type"]) for it in case["parents"]}
    private = "is_private" if case["private"] else None
    for database, expected in case["conditions"].items():
        condition = sql.condition(filter, id, None, database, "?", parents=parents, private=private)
        assert condition.sql == " ".join(expected["sql"])
        if "parameters" in expected:
            assert condition.parameters == expected["parameters"]


def test_manual_prints_conditions_of_the_shared_cases():
    page = (Path(__file__).parents[3] / "docs/reference/filter-conditions.md").read_text()
    printed = {re.sub(r"\s", "", block) for block in re.findall(r"```sql\n(.*?)```", page, re.DOTALL)}
    shared = {"".join(it["sql"]).replace(" ", "") for case in CASES for it in case["conditions"].values()}
    assert len(printed) == 4
    assert printed <= shared


def by_sql(engine, table, filter, id, folder=None, **columns):
    placeholder = "?" if engine.name == "sqlite" else "%s"
    condition = sql.condition(filter, id, folder, engine.name, placeholder, **columns)
    query = f"SELECT id FROM {table.name} WHERE {condition.sql}"
    with engine.connect() as connection:
        return set(connection.exec_driver_sql(query, tuple(condition.parameters)).scalars())


@pytest.fixture(scope="module")
def memo_model(django_databases):
    class Memo(models.Model):
        id = models.IntegerField(primary_key=True)
        folder_id = models.IntegerField(null=True)
        is_private = models.BooleanField(null=True)

        class Meta:
            app_label = "memos"
            db_table = "memos"

    return Memo


def test_private_row_gets_nothing_from_its_parent(list_engine, memo_model):
    columns = [sa.Column("id", sa.Integer), sa.Column("folder_id", sa.Integer), sa.Column("is_private", sa.Boolean)]
    table = sa.Table("memos", sa.MetaData(), *columns)
    rows = [(1, 9, False), (2, 9, None), (3, 9, True), (4, 9, True), (5, None, True), (6, None, False)]
    filter = replace(NOTHING, top=True, parents=frozenset(["9"]), allow=frozenset(["4"]))
    in_sqlalchemy = sqlalchemy_adapter.allowed(filter, table.c.id, table.c.folder_id, private=table.c.is_private)
    in_django = django_adapter.allowed(filter, "pk", "folder_id", private="is_private")
    plain_columns = [sql.Column(name, "bigint") for name in ["id", "folder_id"]]

    with filled(list_engine, table, [dict(zip(table.c.keys(), row, strict=True)) for row in rows]):
        assert ids_of(list_engine, table.c.id, in_sqlalchemy) == {1, 2, 4, 6}
        assert ids_of(list_engine, table.c.id, ~in_sqlalchemy) == {3, 5}
        assert {memo.pk for memo in memo_model.objects.using(list_engine.name).filter(in_django)} == {1, 2, 4, 6}
        assert by_sql(list_engine, table, filter, *plain_columns, private="is_private") == {1, 2, 4, 6}


@pytest.mark.parametrize("argument", ["folder", "parents"])
def test_list_with_a_parent_says_which_rows_are_private(argument):
    for adapter, column in [
        (sqlalchemy_adapter.allowed, sa.column("id", sa.Integer)),
        (django_adapter.allowed, "pk"),
        (sql.sqlite, sql.Column("id", "bigint")),
    ]:
        parent = {argument: column if argument == "folder" else {"project": column}}
        with pytest.raises(TypeError, match="needs `private`"):
            adapter(NOTHING, column, **parent)
        with pytest.raises(TypeError, match="`private` is a column"):
            adapter(NOTHING, column, **parent, private=False)


@pytest.mark.parametrize("adapter", [sql.postgresql, sql.sqlite, sql.mysql])
def test_plain_sql_needs_the_type_of_each_column(adapter):
    for id, folder in [("id", sql.Column("folder_id", "bigint")), (sql.Column("id", "bigint"), "folder_id")]:
        with pytest.raises(TypeError, match="with its type"):
            adapter(NOTHING, id, folder, private=None)


@pytest.mark.parametrize("database", ["sqlite", "mysql", "mariadb"])
def test_failure_says_which_kind_of_column_is_wrong(list_engines, database):
    engine = list_engines[database]
    table = sa.Table("letters", sa.MetaData(), sa.Column("id", sa.Integer), sa.Column("is_private", sa.String(1)))
    filter = replace(NOTHING, top=True)
    with filled(engine, table, [{"id": 1, "is_private": "Y"}]):
        with pytest.raises(sa.exc.DBAPIError, match=r"Error\).*the private column of a Charter filter is not"):
            by_sql(engine, table, filter, sql.Column("id", "bigint"), private="is_private")
        with pytest.raises(sa.exc.DBAPIError, match=r"Error\).*does not have its stated type"):
            by_sql(engine, table, filter, sql.Column("id", "text"))


@pytest.mark.parametrize("database", ["mysql", "mariadb"])
@pytest.mark.parametrize("collation", ["latin1_swedish_ci", "utf8mb4_unicode_ci", "utf8mb4_bin"])
def test_mysql_keeps_case_accents_and_trailing_spaces_apart(list_engines, database, collation):
    engine = list_engines[database]
    id = sql.Column("id", "text")
    keys = {"cafe", "Cafe", "café", "cafe "}
    table = sa.Table("cafes", sa.MetaData(), sa.Column("id", sa.String(9, collation=collation)))
    with filled(engine, table, [{"id": key} for key in keys]):
        assert by_sql(engine, table, replace(NOTHING, allow=frozenset(["cafe"])), id) == {"cafe"}
        assert by_sql(engine, table, replace(NOTHING, top=True, deny=frozenset(["cafe"])), id) == keys - {"cafe"}
