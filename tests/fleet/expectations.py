"""How the check fails, and how long it waits."""

import time
from collections.abc import Callable

# This is long enough for an unoptimised program on a busy machine.
PATIENCE_SECONDS = 300


class Failure(Exception):
    """Charter did not do what the check expects."""


def expect(holds: bool, otherwise: str) -> None:
    if not holds:
        raise Failure(otherwise)


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not holds():
        expect(time.monotonic() < deadline, f"The check waited {PATIENCE_SECONDS} seconds in vain until {what}.")
        time.sleep(0.2)
