"""The example in Django, which `charter application sync` feeds."""

import ast
import re
import shutil
import subprocess
import sys
from pathlib import Path

EXAMPLE = Path(__file__).parents[3] / "examples/django"
SYNC_LINES_MAX = 60


def manage(folder, *arguments):
    result = subprocess.run(
        [sys.executable, "manage.py", *arguments], cwd=folder, capture_output=True, text=True, timeout=600
    )
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout + result.stderr


def test_tests_of_the_example_pass_with_djangos_runner(tmp_path):
    shutil.copytree(EXAMPLE, tmp_path, dirs_exist_ok=True)
    manage(tmp_path, "makemigrations", "--check")
    assert re.search(r"Ran [1-9]\d* tests", manage(tmp_path, "test"))


def test_example_only_asks_questions_and_its_file_is_short():
    sources = [file.read_text() for file in EXAMPLE.rglob("*.py") if file.name != "tests.py"]
    nodes = [node for source in sources for node in ast.walk(ast.parse(source))]
    members = [node for node in nodes if isinstance(node, ast.Attribute)]
    assert {it.attr for it in members if ast.unparse(it.value).endswith("charter()")} == {"can", "filter"}
    assert len((EXAMPLE / "sync.yaml").read_text().splitlines()) <= SYNC_LINES_MAX
