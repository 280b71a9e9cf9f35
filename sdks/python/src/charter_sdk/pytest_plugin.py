"""Fixtures for pytest, which loads them by itself."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from ._database_api import Connection
from .client import Charter
from .testing import DevServer, dev_server


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("charter_catalog", "the catalog file of the fixture `charter_server`", default="catalog.yaml")
    parser.addini("charter_reset", "whether tests share a server, which is reset between them", "bool", default=False)
    parser.addini("charter_sync", "the sync file of the fixture `charter_rows`", default="sync.yaml")


@pytest.fixture
def charter_catalog(pytestconfig: pytest.Config) -> Path:
    """The catalog file: the option `charter_catalog`, relative to pytest's root folder."""
    return pytestconfig.rootpath / str(pytestconfig.getini("charter_catalog"))


@pytest.fixture(scope="session")
def _charter_emptied_server() -> Iterator[Callable[[Path], DevServer]]:
    """Keeps a server for each catalog until the last test has ended."""
    servers: dict[bytes, DevServer] = {}

    def emptied_server(catalog: Path) -> DevServer:
        content = Path(catalog).read_bytes()
        if content in servers:
            servers[content].reset()
        else:
            servers[content] = running.enter_context(dev_server(catalog))
        return servers[content]

    with ExitStack() as running:
        yield emptied_server


@pytest.fixture
def charter_server(
    charter_catalog: Path, pytestconfig: pytest.Config, _charter_emptied_server: Callable[[Path], DevServer]
) -> Iterator[DevServer]:
    """A server with an empty integration for the catalog. It is new for each test, unless `charter_reset` is set.

    Sharing is not the default, because a reset keeps what an administrator has done outside the integration.
    """
    if pytestconfig.getini("charter_reset"):
        yield _charter_emptied_server(charter_catalog)
    else:
        with dev_server(charter_catalog) as server:
            yield server


@pytest.fixture
def charter(charter_server: DevServer) -> Iterator[Charter]:
    """A client of that server's integration."""
    with Charter(charter_server.url, charter_server.token) as client:
        yield client


@pytest.fixture
def charter_connection() -> Connection:
    """The connection on which `charter_rows` reads. It is Django's default connection, unless you replace it."""
    from django.db import connection

    return connection


@pytest.fixture
def charter_rows(
    charter_server: DevServer, charter_connection: Connection, pytestconfig: pytest.Config
) -> Iterator[None]:
    """Keeps the server equal to the test's own rows, by the sync file in the option `charter_sync`."""
    # Only this fixture needs PyYAML.
    from .uncommitted import synced_rows

    file = pytestconfig.rootpath / str(pytestconfig.getini("charter_sync"))
    with synced_rows(charter_server, file, charter_connection):
        yield
