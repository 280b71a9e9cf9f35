"""Reads breaks.toml, which says how the changelog's upgrade steps affect the previous release's tests."""

import tomllib
from pathlib import Path
from typing import Any

from mixed_tree import CHECKOUT

BREAKS = Path(__file__).with_name("breaks.toml")


def tests_that_may_fail(sdks: str) -> dict[str, str]:
    """Returns the patterns of the tests, each with the heading of its upgrade step."""
    return {pattern: step for step, patterns in _entries_by_step(sdks).items() for pattern in patterns}


def follow_upgrade_steps(tree: Path) -> None:
    """Edits the previous release's files as a user would, so that their tests also show that the steps are enough."""
    for files in _entries_by_step("removed").values():
        for name in files:
            (tree / name).unlink()
    for step, edits in _entries_by_step("edits").items():
        for edit in edits:
            file = tree / edit["file"]
            text = file.read_text()
            if edit["old"] not in text:
                raise ValueError(f"{edit['file']} lacks `{edit['old']}`, which the upgrade step `{step}` replaces")
            file.write_text(text.replace(edit["old"], edit["new"]))


def _entries_by_step(section: str) -> dict[str, list[Any]]:
    newest_release = (CHECKOUT / "CHANGELOG.md").read_text().split("\n## ")[1]
    entries: dict[str, list[Any]] = tomllib.loads(BREAKS.read_text())[section]
    for step in entries:
        if f"# {step}\n" not in newest_release:
            raise ValueError(f"{BREAKS.name} names the upgrade step `{step}`, which the changelog lacks")
    return entries
