"""Running commands, waiting, and rendering charts."""

import json
import os
import re
import subprocess
import time
import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

import yaml

Json = dict[str, Any]
Result = TypeVar("Result")

CHECKOUT = Path(__file__).resolve().parents[2]
VERSION = tomllib.loads((CHECKOUT / "Cargo.toml").read_text())["workspace"]["package"]["version"]
PROGRAMS = Path(os.environ["CHARTER_TEST_PROGRAMS"])
SERVER_CHART = CHECKOUT / "packaging/charter/chart"
CONNECTOR_CHART = CHECKOUT / "packaging/kubernetes/chart"
PATIENCE_SECONDS = 90


class CommandFailed(Exception):
    pass


def run(*command: str | Path, stdin: str = "", variables: dict[str, str] | None = None) -> str:
    inherited = {name: value for name, value in os.environ.items() if not re.search(r"(?i)^CHARTER_|_PROXY$", name)}
    environment = inherited | (variables or {})
    done = subprocess.run(command, input=stdin, env=environment, capture_output=True, text=True, timeout=300)
    if done.returncode != 0:
        raise CommandFailed(done.stdout + done.stderr)
    return done.stdout.strip()


def run_image_tool(*command: str | Path) -> str:
    """As root, Buildah and Skopeo keep a cache in /var/lib, whatever their options say."""
    return run("unshare", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs /var/lib && exec "$@"', "sh", *command)


def eventually(attempt: Callable[[], Result]) -> Result:
    """Repeats an attempt until it neither fails nor returns something empty."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        try:
            if result := attempt():
                return result
        except CommandFailed:
            pass
        time.sleep(0.2)
    result = attempt()
    assert result
    return result


def objects_in(text: str) -> list[Json]:
    documents = filter(None, yaml.load_all(text, yaml.CSafeLoader))
    return [item for document in documents for item in document.get("items", [document])]


def render(chart: Path, values: Json, namespace: str = "kube-escalate") -> list[Json]:
    options = ["--namespace", namespace, "--kube-version=1.30.0", "--values=-"]
    return objects_in(run("helm", "template", "charter", chart, *options, stdin=json.dumps(values)))


def only(kind: str, objects: list[Json]) -> Json:
    [found] = [item for item in objects if item["kind"] == kind]
    return found


def values_in_manual(file_name: str) -> Json:
    page = (CHECKOUT / "docs/operate/helm.md").read_text()
    [block] = re.findall(rf"```yaml\n# {file_name}\n(.*?)```", page, re.DOTALL)
    return dict(yaml.safe_load(block))
