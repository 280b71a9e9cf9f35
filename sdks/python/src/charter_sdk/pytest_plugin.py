"""Fixtures for pytest, which loads them by itself."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from .client import Charter
from .testing import DevServer, dev_server


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("charter_catalog", "the catalog file of the fixture `charter_server`", default="catalog.yaml")


@pytest.fixture
def charter_catalog(pytestconfig: pytest.Config) -> Path:
    """The catalog file: the option `charter_catalog`, relative to pytest's root folder."""
    return pytestconfig.rootpath / str(pytestconfig.getini("charter_catalog"))


@pytest.fixture
def charter_server(charter_catalog: Path) -> Iterator[DevServer]:
    """A new server for this test, with an integration for the catalog."""
    with dev_server(charter_catalog) as server:
        yield server


@pytest.fixture
def charter(charter_server: DevServer) -> Iterator[Charter]:
    """A client of that server's integration."""
    with Charter(charter_server.url, charter_server.token) as client:
        yield client
