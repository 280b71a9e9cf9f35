"""Rows in organisations and projects, of which Charter knows only a few."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
import sqlalchemy as sa
from django.db import models
from fastapi import FastAPI
from fastapi.testclient import TestClient
from test_filters import PLAIN_SQL

from charter_sdk import AsyncCharter, Charter, Invalid, sql
from charter_sdk import django as django_adapter
from charter_sdk import sqlalchemy as sqlalchemy_adapter
from charter_sdk.fastapi import Guard, StoredRow

CHECKOUT = Path(__file__).parents[3]
READ = "tracker.task.read"
NEAREST_FIRST = ["project", "folder", "organisation"]
TASKS = sa.Table(
    "tasks",
    sa.MetaData(),
    sa.Column("id", sa.Integer),
    *(sa.Column(f"{name}_id", sa.Integer) for name in NEAREST_FIRST),
)


@pytest.fixture
def charter_catalog():
    return CHECKOUT / "examples/customers/catalog.yaml"


@pytest.fixture(scope="module")
def adapters(django_databases):
    class Task(models.Model):
        id = models.IntegerField(primary_key=True)
        project_id = models.IntegerField(null=True)
        folder_id = models.IntegerField(null=True)
        organisation_id = models.IntegerField(null=True)

        class Meta:
            app_label = "tracker"
            db_table = "tasks"

    def by_django(engine, filter, parent_types, is_negated=False):
        condition = django_adapter.allowed(
            filter, "pk", parents={name: f"{name}_id" for name in parent_types}, private=None
        )
        return {task.pk for task in Task.objects.using(engine.name).filter(~condition if is_negated else condition)}

    return [by_django, by_sqlalchemy, by_sql]


def by_sqlalchemy(engine, filter, parent_types, is_negated=False):
    parents = {name: TASKS.c[f"{name}_id"] for name in parent_types}
    condition = sqlalchemy_adapter.allowed(filter, TASKS.c.id, parents=parents, private=None)
    with engine.connect() as connection:
        return set(connection.scalars(sa.select(TASKS.c.id).where(~condition if is_negated else condition)))


def by_sql(engine, filter, parent_types, is_negated=False):
    parents = {name: sql.Column(f"{name}_id", "bigint") for name in parent_types}
    condition = PLAIN_SQL[engine.name](filter, sql.Column("id", "bigint"), parents=parents, private=None)
    query = f"SELECT id FROM tasks WHERE {'NOT' if is_negated else ''} {condition.sql}"
    with engine.connect() as connection:
        return set(connection.exec_driver_sql(query, tuple(condition.parameters)).scalars())


def fill(engine, rows):
    with engine.begin() as connection:
        TASKS.create(connection, checkfirst=True)
        connection.execute(TASKS.delete())
        connection.execute(TASKS.insert(), rows)


def item(object_type, key, parent, **members):
    return {"object": {"type": object_type, "external_id": key, "parent": parent, **members}}


def allowed_ids(charter, user, rows, *, with_parent):
    answers = charter.can_each(
        user, [(READ, f"task:{row['id']}", row["parent"] if with_parent else None, False) for row in rows]
    )
    return {row["id"] for row, is_allowed in zip(rows, answers, strict=True) if is_allowed}


def test_check_with_a_parent_and_filter_and_check_after_registering_agree(charter, list_engine, adapters):
    counts = set()
    for world in json.loads(subprocess.check_output([sys.executable, CHECKOUT / "sdks/cases/worlds.py"])):
        rows = world["rows"]
        charter.apply(world["changes"])
        charter.apply(world["ceilings"])
        fill(list_engine, rows)
        allowed = {user: allowed_ids(charter, user, rows, with_parent=True) for user in world["users"]}
        for user, expected in allowed.items():
            counts.add(len(expected))
            filter = charter.filter(user, READ, "task", parent_types=NEAREST_FIRST).rooted_at("tracker")
            assert {row["id"] for row in rows if filter.selects_in(row["id"], row["parent"])} == expected
            for select in adapters:
                assert select(list_engine, filter, NEAREST_FIRST) == expected, user
                assert (
                    select(list_engine, filter, NEAREST_FIRST, is_negated=True)
                    == {row["id"] for row in rows} - expected
                )

        charter.apply(world["registrations"])
        for user, expected in allowed.items():
            assert allowed_ids(charter, user, rows, with_parent=False) == expected
            for parent_types in [["project"], []]:
                filter = charter.filter(user, READ, "task", parent_types=parent_types)
                assert [select(list_engine, filter, parent_types) for select in adapters] == [expected] * len(adapters)
    assert len(counts) > 10


@pytest.fixture
def acme(charter):
    """Ann reads the tasks of organisation 1, except in `project:2` and except the private `task:7`."""
    items = [
        {"user": {"external_id": "ann"}},
        item("organisation", "1", "folder:tracker"),
        item("project", "1", "organisation:1"),
        item("project", "2", "organisation:1", inherits=False),
        item("task", "7", "project:1", inherits=False),
        {"grant": {"subject": "user:ann", "scope": "organisation:1", "role": "writer"}},
    ]
    charter.apply(items)
    return items


def test_parent_or_allowed_row_that_no_column_can_hold_is_left_out(charter, acme, list_engine, adapters):
    charter.create("project:archive", "organisation:1")
    charter.create("task:readme", "project:2")
    charter.share("task:readme", "user:ann", permissions=[READ])
    filter = charter.filter("ann", READ, "task", parent_types=["project"])
    assert (filter.parents_of("project"), filter.allow) == ({"1", "archive"}, {"readme"})
    fill(list_engine, [{"id": 1, "project_id": 1}, {"id": 2, "project_id": 2}, {"id": 7, "project_id": 1}])
    for select in adapters:
        assert select(list_engine, filter, ["project"]) == {1}


def test_filter_that_does_not_fit_the_table_is_an_error(charter, acme, engine, adapters):
    charter.create("folder:1", "organisation:1")
    charter.apply([item("task", "readme", "project:1", inherits=False)])
    for asked, columns, message in [
        (["project", "organisation"], ["project"], "`organisation`, and the table has no column"),
        (["project"], [], "`project`, and the table has no column"),
        (["folder"], [], "`folder`, and the table has no column"),
        (["organisation"], ["project", "organisation"], "leaves out parents of the type `project`"),
        (["project"], ["project"], "denies the row 'readme'.*private row.*delete an object"),
    ]:
        filter = charter.filter("ann", READ, "task", parent_types=asked)
        for select in adapters:
            with pytest.raises(ValueError, match=message):
                select(engine, filter, columns)
    with pytest.raises(ValueError, match="selects_in"):
        filter.selects(1, 1)
    with pytest.raises(TypeError, match="order of the parents"):
        sql.sqlite(filter, "id", "folder_id", parents={"project": "project_id"})


def test_table_of_folders_needs_no_parent_until_a_folder_inherits(charter, engine):
    charter.apply([{"user": {"external_id": "ann"}}, item("folder", "1", "folder:tracker", owner="ann")])
    fill(engine, [{"id": 1}, {"id": 2}])
    assert by_sqlalchemy(engine, charter.filter("ann", "core.folder.read", "folder"), []) == {1}
    charter.create("folder:2", "folder:1")
    with pytest.raises(ValueError, match="no column"):
        by_sqlalchemy(engine, charter.filter("ann", "core.folder.read", "folder"), [])


@pytest.mark.parametrize("kind", [Charter, AsyncCharter])
def test_guard_judges_the_stored_row_whatever_the_url_says(charter_server, acme, kind):
    project_by_task = {1: 1, 2: 2, 7: 1}
    loaded = []

    def stored_task(id: int):
        loaded.append(id)
        return StoredRow(f"task:{id}", f"project:{project_by_task[id]}", False) if id in project_by_task else None

    app = FastAPI()
    guard = Guard(kind(charter_server.url, charter_server.token), user=lambda user="": user)

    @app.get("/projects/{project}/tasks/{id}", dependencies=[guard.require_row(READ, stored_task)])
    def show(): ...

    with TestClient(app) as browser:
        assert browser.get("/projects/1/tasks/1").status_code == 401
        assert loaded == []
        assert browser.get("/projects/1/tasks/1?user=ann").status_code == 200
        for task in ["2", "7", "007", "99"]:
            response = browser.get(f"/projects/1/tasks/{task}?user=ann")
            assert (response.status_code, response.json()["detail"]) == (403, {"code": "denied", "missing": [READ]})


def test_repair_removes_and_restores_containers_whose_ids_overlap(charter, acme):
    options = {"types": ["organisation", "project", "task"], "spare_seconds": 0}
    assert charter.compare(lambda: acme, kinds=["grant"], **options).differences == []
    emptied = charter.compare(list, repair=True, allow_empty=True, **options)
    removed = [difference.change["object"]["type"] for difference in emptied.differences]
    assert removed == ["task", "project", "project", "organisation"]
    restored = charter.compare(lambda: acme, kinds=["grant"], repair=True, **options)
    assert [difference.change for difference in restored.differences] == acme[1:]
    assert charter.can("ann", READ, "task:1", parent="project:1", private=False)


def test_catalog_that_is_read_back_can_be_edited_and_applied(charter, charter_catalog, tmp_path):
    file = charter.catalog("tracker")
    assert charter.apply_catalog(file).changes == []
    writer = next(role for role in file["roles"] if role["slug"] == "writer")
    writer["permissions"].append("core.grant.read")
    assert charter.apply_catalog({**file, "revision": 2}).changes[0].added == ["core.grant.read"]
    assert charter.apply_catalog(charter_catalog).outdated

    (tmp_path / "wide.yaml").write_text(charter_catalog.read_text(), encoding="utf-16")
    with pytest.raises(Invalid, match="UTF-8"):
        charter.apply_catalog(tmp_path / "wide.yaml")
    with pytest.raises(Invalid, match="pass a `Path`"):
        charter.apply_catalog("catalog.yaml")
