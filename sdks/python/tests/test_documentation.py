"""The wheel works outside the checkout, and the README and the manual work as printed."""

import ast
import importlib.metadata
import os
import re
import shutil
import subprocess
import sys
import venv
from collections import defaultdict
from pathlib import Path

import httpx
import pytest

from charter_sdk.testing import dev_server

SDK = Path(__file__).parents[1]
CHECKOUT = SDK.parents[1]
EXAMPLE = CHECKOUT / "examples/documents"
MANUAL = CHECKOUT / "docs/integrate/example-app.md"
CHARTER_LINES_MAX = 25


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, timeout=300, **options)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def files_of(page):
    """Joins the blocks whose first line is a comment with the name of a file."""
    blocks = defaultdict(list)
    for name, text in re.findall(r"```\w+\n# (\w+\.\w+)\n(.*?)```", page.read_text(), re.DOTALL):
        blocks[name].append(text)
    return {name: "\n\n".join(texts) for name, texts in blocks.items()}


@pytest.fixture(scope="module")
def environment(tmp_path_factory):
    """The variables of a virtual environment with the SDK's wheel, and with the libraries that the tests have."""
    folder = tmp_path_factory.mktemp("installed")
    pip = [sys.executable, "-m", "pip", "--disable-pip-version-check", "--no-cache-dir"]
    run(*pip, "wheel", "--no-index", "--no-deps", "--no-build-isolation", "--wheel-dir", folder, SDK)
    venv.create(folder / "venv", symlinks=True)
    (packages,) = folder.glob("venv/lib/*/site-packages")
    (packages / "libraries.pth").write_text(str(importlib.metadata.distribution("httpx").locate_file("")))
    run(*pip, "install", "--no-index", "--no-deps", "--target", packages, *folder.glob("charter_sdk-*.whl"))
    assert (packages / "charter_sdk/py.typed").exists()
    (folder / "venv/bin/charter").symlink_to(os.environ["CHARTER_PROGRAM"])
    inherited = {name: value for name, value in os.environ.items() if name not in ("PYTHONPATH", "CHARTER_PROGRAM")}
    return inherited | {"PATH": f"{folder}/venv/bin:{os.environ['PATH']}"}


def test_readme_works_as_printed(environment, tmp_path):
    files = files_of(SDK / "README.md")
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    printed = run("python", "example.py", cwd=tmp_path, env=environment)
    assert printed.splitlines() == re.findall(r"print\(.*  # (.*)", files["example.py"]) != []
    assert "1 passed" in run("python", "-m", "pytest", cwd=tmp_path, env=environment)


def test_guide_to_projects_and_tasks_works_as_printed(environment, tmp_path):
    guide = files_of(CHECKOUT / "docs/integrate/containers.md")
    catalog = files_of(CHECKOUT / "docs/concepts/containers.md")["work.yaml"] + guide["work.yaml"]
    (tmp_path / "work.yaml").write_text(catalog)
    (tmp_path / "tasks.py").write_text(guide["tasks.py"])
    with dev_server(tmp_path / "work.yaml") as server:
        variables = environment | {"CHARTER_URL": server.url, "CHARTER_TOKEN": server.token}
        printed = run("python", "tasks.py", cwd=tmp_path, env=variables)
    assert printed.splitlines() == re.findall(r"print\(.*  # (.*)", guide["tasks.py"]) != []


def test_recipes_for_modelling_work_as_printed(environment, tmp_path):
    guide = files_of(CHECKOUT / "docs/integrate/modelling.md")
    for name, text in guide.items():
        (tmp_path / name).write_text(text)
    with dev_server(tmp_path / "wiki.yaml") as server:
        variables = environment | {"CHARTER_URL": server.url, "CHARTER_TOKEN": server.token}
        printed = run("python", "wiki.py", cwd=tmp_path, env=variables)
    assert printed.splitlines() == re.findall(r"print\(.*  # (.*)", guide["wiki.py"]) != []


def test_manual_builds_the_example_and_its_test_passes(environment, postgres_url, tmp_path):
    for name, text in files_of(MANUAL).items():
        (tmp_path / name).write_text(text)
    commands = re.findall(r"^\$ (.*)", MANUAL.read_text(), re.MULTILINE)
    variables = environment | {"DATABASE_URL": postgres_url, "CHECKOUT": str(CHECKOUT)}
    assert "1 passed" in run("bash", "-ec", "\n".join(commands), cwd=tmp_path, env=variables)
    for name in ["app.py", "catalog.yaml", "keys.py", "test_app.py"]:
        assert (tmp_path / name).read_text() == (EXAMPLE / name).read_text(), name


def test_demo_starts_with_documents_and_ends_its_server(environment, postgres_url, tmp_path):
    shutil.copytree(EXAMPLE, tmp_path, dirs_exist_ok=True)
    options = {"cwd": tmp_path, "env": environment | {"DATABASE_URL": postgres_url}, "text": True}
    with subprocess.Popen(["python", "demo.py", "--port", "0"], stdout=subprocess.PIPE, **options) as demo:
        try:
            url, charter_url = (re.search(r"http://[\d.:]+", demo.stdout.readline())[0] for _ in range(2))
            with httpx.Client(base_url=url, follow_redirects=True, trust_env=False, timeout=60) as browser:
                use_demo(browser)
        finally:
            demo.terminate()
    assert demo.returncode == 0
    with pytest.raises(httpx.ConnectError):
        httpx.get(charter_url, trust_env=False)


def use_demo(browser):
    def documents_of(user):
        listed = browser.post("/sign-in", data={"name": user}).text
        return {title: path for path, title in re.findall(r'href="(/doc/[^"]+)">([^<]+)', listed)}

    assert browser.get("/").status_code == 401
    assert set(documents_of("bob")) == {"Agenda for March", "Interview notes", "Launch checklist", "Roadmap"}
    assert set(documents_of("carol")) == {"Roadmap"}
    paths = documents_of("alice")
    saved = browser.post(paths["Roadmap"], data={"title": "<b>Plan</b>", "text": "</textarea>"}).text
    assert "<b>" not in saved and saved.count("</textarea>") == 1 and 'aria-label="Remove carol"' in saved
    browser.post(f"{paths['Roadmap']}/unshare", data={"name": "carol", "role": "viewer"}).raise_for_status()
    browser.post(f"{paths['Agenda for March']}/delete").raise_for_status()
    assert documents_of("carol") == {}
    assert set(documents_of("bob")) == {"Interview notes", "Launch checklist", "&lt;b&gt;Plan&lt;/b&gt;"}
    assert browser.post(f"{paths['Roadmap']}/delete").status_code == 403


def lines_that_speak_to_charter(source):
    """Counts all lines of each import from the SDK, and of each call that begins with one of its names."""
    nodes = list(ast.walk(ast.parse(source)))
    imports = [node for node in nodes if isinstance(node, ast.ImportFrom) and node.module.startswith("charter_sdk")]
    names = {"charter", "guard"} | {alias.name for node in imports for alias in node.names}
    calls = [node for node in nodes if isinstance(node, ast.Call) and re.match(r"\w*", ast.unparse(node))[0] in names]
    return {line for node in imports + calls for line in range(node.lineno, node.end_lineno + 1)}


def test_few_lines_of_the_example_speak_to_charter():
    counts = [
        len(lines_that_speak_to_charter((EXAMPLE / name).read_text())) for name in ["app.py", "database.py", "web.py"]
    ]
    assert 0 < counts[0] <= CHARTER_LINES_MAX
    assert counts[1:] == [0, 0]


def test_lines_in_the_main_readme_are_the_examples():
    (block,) = re.findall(r"```python\n(.*?)```", (CHECKOUT / "README.md").read_text(), re.DOTALL)
    example = {line.strip() for line in (EXAMPLE / "app.py").read_text().splitlines()}
    lines = [line for line in block.splitlines() if line and not line.startswith("#")]
    assert len(lines) == 5
    assert set(lines) <= example
