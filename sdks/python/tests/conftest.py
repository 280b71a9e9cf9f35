import os
import socket
from contextlib import contextmanager
from pathlib import Path
from uuid import uuid4

import django
import psycopg
import pymysql
import pytest
import sqlalchemy as sa
from django.conf import settings
from django.db import connections

from charter_sdk import Charter
from charter_sdk.testing import dev_server

CATALOG = Path(__file__).parents[2] / "cases/catalog.yaml"


@pytest.fixture
def charter_catalog():
    return CATALOG


@pytest.fixture(scope="module")
def shared_server():
    with dev_server(CATALOG) as server:
        yield server


@pytest.fixture(scope="module")
def shared(shared_server):
    with Charter(shared_server.url, shared_server.token, timeout=60) as client:
        client.put_role("viewer", ["docs.doc.read"])
        yield client


@pytest.fixture
def closed_url():
    """An address that refuses connections, and that no other program can take."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{closed.getsockname()[1]}"


@pytest.fixture(scope="module")
def postgres_url():
    server_url = os.environ["CHARTER_TEST_POSTGRES_URL"]
    name = f"python_sdk_{uuid4().hex}"
    with psycopg.connect(server_url, autocommit=True) as connection:
        connection.execute(f"CREATE DATABASE {name}")
        yield sa.make_url(server_url).set(drivername="postgresql", database=name).render_as_string(hide_password=False)
        connection.execute(f"DROP DATABASE {name} WITH (FORCE)")


@pytest.fixture(scope="module")
def engines(postgres_url, tmp_path_factory):
    engines = {
        "postgresql": sa.create_engine(sa.make_url(postgres_url).set(drivername="postgresql+psycopg")),
        "sqlite": sa.create_engine(f"sqlite:///{tmp_path_factory.mktemp('sqlite')}/app.db?timeout=60"),
    }
    yield engines
    for engine in engines.values():
        engine.dispose()


@pytest.fixture(params=["postgresql", "sqlite"])
def engine(request, engines):
    return engines[request.param]


@contextmanager
def mysql_engine(name):
    """Gives a new database on the server `mysql` or `mariadb`, which tests/tools/with-mysql.sh starts."""
    server_url = sa.make_url(os.environ[f"CHARTER_TEST_{name.upper()}_URL"]).set(drivername=f"{name}+pymysql")
    database = f"python_sdk_{uuid4().hex}"
    server = sa.create_engine(server_url, poolclass=sa.NullPool)
    with server.begin() as connection:
        connection.exec_driver_sql(f"CREATE DATABASE {database} CHARSET utf8mb4")
    engine = sa.create_engine(server_url.set(database=database))
    yield engine
    engine.dispose()
    with server.begin() as connection:
        connection.exec_driver_sql(f"DROP DATABASE {database}")


@pytest.fixture(scope="module")
def list_engines(engines):
    """Has each database on which filters work."""
    with mysql_engine("mysql") as mysql, mysql_engine("mariadb") as mariadb:
        yield {**engines, "mysql": mysql, "mariadb": mariadb}


@pytest.fixture(params=["postgresql", "sqlite", "mysql", "mariadb"])
def list_engine(request, list_engines):
    return list_engines[request.param]


def django_settings_of(engine):
    url = engine.url
    backend = {"sqlite": "sqlite3", "mariadb": "mysql"}.get(engine.name, engine.name)
    server = {"USER": url.username, "PASSWORD": url.password or "", "HOST": url.host, "PORT": url.port}
    return {"ENGINE": f"django.db.backends.{backend}", "NAME": url.database, **server}


@pytest.fixture(scope="module")
def django_databases(list_engines):
    databases = {name: django_settings_of(engine) for name, engine in list_engines.items()}
    if not settings.configured:
        pymysql.install_as_MySQLdb()
        settings.configure(DATABASES={"default": {}, **databases})
        django.setup()
    # Django is configured once, whereas each module has its own databases.
    for name in list_engines:
        connections[name].settings_dict["NAME"] = databases[name]["NAME"]
    yield
    connections.close_all()
