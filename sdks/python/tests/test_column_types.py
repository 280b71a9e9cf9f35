"""Whatever types the columns have, a list has exactly the right rows or fails."""

import json
import subprocess
import sys
from contextlib import contextmanager
from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest
import sqlalchemy as sa
from django.db import DatabaseError, connections, models
from test_filters import COLUMN, FIELD, NOTHING, PLAIN_SQL

from charter_sdk import django as django_adapter
from charter_sdk import sql
from charter_sdk import sqlalchemy as sqlalchemy_adapter

CASES = json.loads(subprocess.check_output([sys.executable, Path(__file__).parents[2] / "cases/columns.py"]))
FAILURES = (ValueError, sa.exc.StatementError, DatabaseError)


@contextmanager
def by_sql(engine):
    def select(table, filter, is_negated):
        id, folder = sql.Column("id", table["id_type"]), sql.Column("folder_id", table["folder_type"])
        condition = PLAIN_SQL[engine.name](filter, id, folder, private="is_private")
        query = f"SELECT n FROM unusual WHERE {'NOT' if is_negated else ''} {condition.sql}"
        return connection.exec_driver_sql(query, tuple(condition.parameters)).scalars()

    with engine.connect().execution_options(isolation_level="AUTOCOMMIT") as connection:
        yield connection.exec_driver_sql, select
        connection.invalidate()


@contextmanager
def by_sqlalchemy(engine):
    def select(table, filter, is_negated):
        id, folder = sa.column("id", COLUMN[table["id_type"]]), sa.column("folder_id", COLUMN[table["folder_type"]])
        condition = sqlalchemy_adapter.allowed(filter, id, folder, private=sa.column("is_private", sa.Boolean))
        query = sa.select(sa.column("n")).select_from(sa.table("unusual"))
        return connection.scalars(query.where(~condition if is_negated else condition))

    with engine.connect().execution_options(isolation_level="AUTOCOMMIT") as connection:
        yield connection.exec_driver_sql, select
        connection.invalidate()


@cache
def django_model(id_type, folder_type):
    meta = type("Meta", (), {"app_label": f"unusual_{id_type}_{folder_type}", "db_table": "unusual"})
    fields = {
        "n": models.IntegerField(primary_key=True),
        "id": FIELD[id_type](),
        "folder_id": FIELD[folder_type](null=True),
        "is_private": models.BooleanField(null=True),
    }
    return type("Row", (models.Model,), {"__module__": __name__, "Meta": meta, **fields})


@contextmanager
def by_django(engine):
    def select(table, filter, is_negated):
        condition = django_adapter.allowed(filter, "id", "folder_id", private="is_private")
        rows = django_model(table["id_type"], table["folder_type"]).objects.using(engine.name)
        return rows.filter(~condition if is_negated else condition).values_list("n", flat=True)

    with connections[engine.name].cursor() as cursor:
        yield cursor.execute, select
    connections[engine.name].close()


def faults_of(table, select):
    for case in table["lists"]:
        filter = replace(NOTHING, top=case["top"], **{it: frozenset(case[it]) for it in ["parents", "allow", "deny"]})
        for is_negated, expected in [(False, case["selected"]), (True, case["others"])]:
            try:
                selected = sorted(select(table, filter, is_negated))
            except FAILURES as failure:
                if table["works"]:
                    yield f"{table['name']}: {failure}"
                continue
            if selected != expected:
                yield f"{table['name']}: {selected} for {case}"


@pytest.mark.parametrize("adapter", [by_sql, by_sqlalchemy, by_django])
def test_each_list_is_exact_or_fails(adapter, list_engine, django_databases):
    cases = CASES[list_engine.name]
    faults = []
    with adapter(list_engine) as (execute, select):
        for statement in cases["before"]:
            execute(statement)
        for table in cases["tables"]:
            for statement in table["before"]:
                execute(statement)
            faults += faults_of(table, select)
            for statement in table["after"]:
                execute(statement)
    assert not faults, "\n".join(faults)
