"""Collects the licence files of what programs contain. MIT, BSD, ISC and Apache demand them in every copy.

The crates are those of the bill of materials, so that both documents name the same crates.
"""

import json
import re
from collections import defaultdict
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from bill_of_materials import DASHBOARD_NOTICES, Component, all_below, cargo, crates_of
from checkout import output_of

NOTICES_NAME = "THIRD-PARTY-NOTICES"
NOTICE_FILE = re.compile(r"(licen[cs]e|unlicense|copying|copyright|notice)(?!.*\.(rs|py|sh|toml)$)", re.IGNORECASE)
RULE = "=" * 80
INTRODUCTION = """Charter contains the following work of others. Each text stands once, below the crates that have it.
The source of each crate is unchanged, and published in Rust's public registry under its name and version.
Rust's standard library is by The Rust Project Developers, and is used under the Apache License 2.0."""


@dataclass
class Source:
    folder: Path
    authors: list[str]


@cache
def sources() -> dict[str, Source]:
    """Returns the sources of other people's crates by `NAME VERSION`."""
    host = output_of("rustc", "--print=host-tuple").strip()
    crates = json.loads(cargo("metadata", "--format-version=1", f"--filter-platform={host}"))["packages"]
    return {
        f"{crate['name']} {crate['version']}": Source(Path(crate["manifest_path"]).parent, crate["authors"])
        for crate in crates
        if crate["source"]
    }


def texts_of(crate: Component) -> set[str]:
    """Folders are searched too, because a crate may contain a C library with a licence of its own."""
    source = sources()[f"{crate.name} {crate.version}"]
    found = [path for path in source.folder.rglob("*") if NOTICE_FILE.match(path.name) or path.match("LICENSES/*")]
    texts = {path.read_text("utf-8", errors="replace").strip() for path in found if path.is_file()}
    authors = ", ".join(source.authors) or "the crate's authors"
    return texts or {f"Published without a licence file by {authors}, under these terms: {crate.license}."}


def licence_notices(programs: set[str]) -> str:
    components = all_below(Component("generic", "", "", dependencies=crates_of(programs)))
    crates_by_text: dict[str, list[str]] = defaultdict(list)
    # Charter's own crates have no checksum.
    for crate in (component for component in components if component.sha256):
        for text in sorted(texts_of(crate)):
            crates_by_text[text].append(f"{crate.name} {crate.version} ({crate.license})")
    sections = ["\n".join([RULE, *crates, RULE, text]) for text, crates in crates_by_text.items()]
    if any(component.ecosystem == "npm" for component in components):
        sections.append("\n".join([RULE, "The dashboard", RULE, DASHBOARD_NOTICES.read_text("utf-8")]))
    return "\n\n".join([INTRODUCTION, *sections]) + "\n"
