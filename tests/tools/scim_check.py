"""Runs scim2-tester against a server and fails on any error.

Usage: scim_check.py BASE_URL TOKEN. Prints a line for each check that did not succeed. The last line has the number of
checks by result.
"""

import random
import sys
import uuid
from collections import Counter
from collections.abc import Sequence
from types import SimpleNamespace

from httpx2 import Client
from scim2_client.engines.httpx2 import SyncSCIMClient
from scim2_tester import Status, check_server, filling

# With fewer successes than this, most checks did not run.
SUCCESSES_MIN = 60
FAILURES = {Status.ERROR, Status.CRITICAL, Status.DEVIATION}


class NotAnId:
    """A random text that does not look like an id. Charter refuses names that do, so no text means two users."""

    def __init__(self) -> None:
        self.bytes = uuid.uuid4().bytes

    def __str__(self) -> str:
        return "r-" + self.bytes.hex()


def choose_active(values: Sequence[object]) -> object:
    """Keeps the tester's users active, because Charter refuses another `externalId` for a suspended account."""
    return True if set(map(type, values)) == {bool} else random.choice(values)


def main() -> int:
    base_url, token = sys.argv[1:]
    filling.uuid = SimpleNamespace(uuid4=NotAnId)
    filling.random = SimpleNamespace(**vars(random) | {"choice": choose_active})
    headers = {"Authorization": f"Bearer {token}"}
    with Client(base_url=base_url, headers=headers, timeout=30) as client:
        results = check_server(SyncSCIMClient(client))
    for result in results:
        if result.status is not Status.SUCCESS:
            print(result.status.name, result.resource_type, result.title, result.reason, sep=" | ")
            if result.status in FAILURES:
                print("   ", result.data)
    counts = Counter(result.status.name for result in results)
    print(dict(counts))
    has_failures = any(result.status in FAILURES for result in results)
    return 1 if has_failures or counts["SUCCESS"] < SUCCESSES_MIN else 0


if __name__ == "__main__":
    sys.exit(main())
