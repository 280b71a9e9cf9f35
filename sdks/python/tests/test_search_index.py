"""The manual's search index stays right while access changes, and while its process is killed."""

import os
import re
import runpy
import subprocess
import sys
import time
from contextlib import closing, contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

DOCS = Path(__file__).parents[3] / "docs"
EXAMPLE = DOCS / "examples/search_index.py"
example = runpy.run_path(str(EXAMPLE))


@contextmanager
def following(server, folder):
    variables = os.environ | {"CHARTER_SERVER": server.url, "CHARTER_TOKEN": server.token}
    with subprocess.Popen([sys.executable, EXAMPLE], cwd=folder, env=variables) as process:
        try:
            yield
            assert process.poll() is None
        finally:
            process.kill()


def wait_until_bob_finds(index, expected):
    deadline = time.monotonic() + 60
    while (found := sorted(example["search"](index, "bob", "budget"))) != expected:
        assert time.monotonic() < deadline, found
        time.sleep(0.05)


def test_the_manual_prints_the_example_in_at_most_25_lines():
    (printed,) = re.findall(r"```python\n(.*?)```", (DOCS / "integrate/following-access.md").read_text(), re.DOTALL)
    assert printed in EXAMPLE.read_text()
    assert len(printed.splitlines()) <= 25


def test_a_search_finds_only_what_the_user_may_read(shared, shared_server, tmp_path):
    texts = {"plan": "The budget for spring", "notes": "A smaller budget", "menu": "Soup"}
    shared.apply([{"user": {"external_id": "bob"}}])
    shared.create("folder:team", "folder:docs")
    for key in texts:
        shared.create(f"doc:{key}", "folder:team")
    shared.share("folder:team", "user:bob", role="viewer")

    with closing(example["open_index"](tmp_path / "index.db")) as index:
        with index:
            index.executemany("INSERT INTO documents VALUES (?, ?)", texts.items())
        with following(shared_server, tmp_path):
            wait_until_bob_finds(index, ["notes", "plan"])
        assert example["search"](index, "bob", 'budget" OR "soup') == []

        shared.move("doc:notes", "folder:docs")
        with following(shared_server, tmp_path):
            wait_until_bob_finds(index, ["plan"])
            soon = datetime.now(UTC) + timedelta(seconds=5)
            shared.share("folder:team", "user:bob", role="viewer", expires_at=soon)
            wait_until_bob_finds(index, [])
