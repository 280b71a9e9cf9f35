"""Builds a folder like the repository, with the tests of the previous release and the SDKs that they test."""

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

# The scripts look for the tools and for Go's cache beside their own sources.
LINKED = (
    "sdks/typescript/node_modules",
    "sdks/typescript/tests/peers/node_modules",
    "target/sdk-go/cache",
    "target/tools",
)

PACKAGE_JSON = "sdks/typescript/package.json"


def build(release: str, tree: Path, *, has_current_sdks: bool) -> None:
    if has_current_sdks:
        _extract(release, FROM_RELEASE, tree)
        _copy_todays_sdks(tree)
        _take_version_of(release, tree)
    else:
        _extract(release, ("sdks/", *FROM_RELEASE), tree)
    (CHECKOUT / "target/sdk-go/cache").mkdir(parents=True, exist_ok=True)
    for path in LINKED:
        link = tree / path
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(CHECKOUT / path)


def _git(*arguments: str) -> bytes:
    return subprocess.check_output(["git", *arguments], cwd=CHECKOUT)


def _extract(release: str, paths: tuple[str, ...], tree: Path) -> None:
    archive = _git("archive", release, *paths)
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
