"""Builds a folder like the repository, in which today's SDKs lie beside the tests of an earlier release."""

import json
import shutil
import subprocess
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[3]

# These come from the release: its tests and drivers, with the pages and examples that they run. The other files under
# `sdks` come from the checkout, so the release's SDKs are never written to the folder. The proxy of the shared cases
# is today's too, because it makes up responses in the place of today's server.
FROM_RELEASE = (
    "LICENSE",
    "README.md",
    "docs/",
    "examples/",
    "sdks/cases/cases.json",
    "sdks/cases/catalog.yaml",
    "sdks/cases/run.py",
    "sdks/cases/server.py",
    "sdks/cases/worlds.py",
    "sdks/go/README.md",
    "sdks/go/check.sh",
    "sdks/go/e2e/",
    "sdks/go/internal/driver/",
    "sdks/python/README.md",
    "sdks/python/check.sh",
    "sdks/python/tests/",
    "sdks/typescript/README.md",
    "sdks/typescript/examples/",
    "sdks/typescript/tests/",
)

# The tests import the SDKs from these files, by their place in the folder.
SDK_SOURCES = ("sdks/go/*.go", "sdks/go/chartertest/*.go", "sdks/python/src/**/*.py", "sdks/typescript/src/**/*.ts")

# The scripts look for the tools and for Go's cache beside their own sources.
LINKED = (
    "sdks/typescript/node_modules",
    "sdks/typescript/tests/peers/node_modules",
    "target/sdk-go/cache",
    "target/tools",
)

PACKAGE_JSON = "sdks/typescript/package.json"


def build(release: str, tree: Path) -> None:
    _extract_tests(release, tree)
    _copy_todays_sdks(tree)
    _take_version_of(release, tree)
    (CHECKOUT / "target/sdk-go/cache").mkdir(parents=True, exist_ok=True)
    for path in LINKED:
        link = tree / path
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(CHECKOUT / path)


def expect_single_request(tree: Path, call: str) -> set[str]:
    """Makes the shared cases expect one request of a call, and returns the names of those that expected more."""
    file = tree / "sdks/cases/cases.json"
    content = json.loads(file.read_text())
    changed = set()
    for case in content["cases"]:
        for step in case["steps"]:
            if step["call"] != call or step.get("requests", 1) <= 1:
                continue
            step["requests"] = 1
            step["keys"] = 1
            changed.add(case["name"])
    file.write_text(json.dumps(content))
    return changed


def foreign_sources(tree: Path) -> list[str]:
    """Returns the source files of the SDKs that differ from today's, or that only one side has."""
    in_tree = _sources_in(tree)
    in_checkout = _sources_in(CHECKOUT)
    paths = in_tree.keys() | in_checkout.keys()
    return sorted(path for path in paths if in_tree.get(path) != in_checkout.get(path))


def _sources_in(folder: Path) -> dict[str, bytes]:
    files = [file for pattern in SDK_SOURCES for file in folder.glob(pattern)]
    return {str(file.relative_to(folder)): file.read_bytes() for file in files}


def _git(*arguments: str) -> bytes:
    return subprocess.check_output(["git", *arguments], cwd=CHECKOUT)


def _extract_tests(release: str, tree: Path) -> None:
    # A release may lack a folder that later releases have.
    present = [path for path in FROM_RELEASE if _git("ls-tree", release, path)]
    archive = _git("archive", release, *present)
    subprocess.run(["tar", "--extract", "--directory", tree], input=archive, check=True)


def _copy_todays_sdks(tree: Path) -> None:
    """Copies the files as they are on the disk, so that a change is tested before it is committed."""
    listing = _git("ls-files", "--cached", "--others", "--exclude-standard", "sdks")
    for path in listing.decode().splitlines():
        source = CHECKOUT / path
        if path.startswith(FROM_RELEASE) or not source.is_file():
            continue
        copy = tree / path
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, copy)


def _take_version_of(release: str, tree: Path) -> None:
    """Gives today's npm package the release's number, because the release's tests install the package by its name."""
    earlier_package = json.loads(_git("show", f"{release}:{PACKAGE_JSON}"))
    file = tree / PACKAGE_JSON
    package = json.loads(file.read_text())
    package["version"] = earlier_package["version"]
    file.write_text(json.dumps(package, indent=2))
