"""All tests share one Keycloak and one clock. Each test has a realm and an installation of its own."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from installation import Installation
from keycloak import Keycloak, Realm
from support import Clock


@pytest.fixture(scope="session")
def clock(tmp_path_factory: pytest.TempPathFactory) -> Clock:
    return Clock(tmp_path_factory.mktemp("clock"))


@pytest.fixture(scope="session")
def keycloak(tmp_path_factory: pytest.TempPathFactory, clock: Clock) -> Iterator[Keycloak]:
    keycloak = Keycloak(tmp_path_factory.mktemp("keycloak"), clock)
    try:
        keycloak.wait()
        yield keycloak
    finally:
        keycloak.stop()


@pytest.fixture
def realm(keycloak: Keycloak) -> Realm:
    return Realm(keycloak)


@pytest.fixture
def site(tmp_path: Path, realm: Realm, clock: Clock) -> Iterator[Installation]:
    site = Installation(tmp_path, realm, clock)
    yield site
    site.stop()
