"""Reads left-out.toml, which lists what today's SDKs need not pass of the earlier tests."""

import re
import tomllib
from collections.abc import Collection
from dataclasses import dataclass
from itertools import product
from pathlib import Path

FILE = Path(__file__).with_name("left-out.toml")
HEADING_BY_GROUP = {
    "corrected": "because a wrong result was corrected",
    "not_behaviour": "because it tests the release's package or a private module",
}
SINGLE_REQUEST = "single_request"


@dataclass(frozen=True)
class Entry:
    group: str
    part: str
    # A `*` stands for any characters.
    pattern: str
    reason: str

    def matches(self, tests: Collection[str]) -> set[str]:
        pieces = [re.escape(piece) for piece in self.pattern.split("*")]
        expression = re.compile(".*".join(pieces))
        return {test for test in tests if expression.fullmatch(test)}


@dataclass(frozen=True)
class LeftOut:
    entries: list[Entry]
    # The calls whose earlier number of requests is not expected, each with the reason.
    single_requests: dict[str, str]


def read(release: str, known_releases: Collection[str], known_parts: Collection[str]) -> LeftOut:
    """Returns what is left out of one release. An unknown name is an error, because no run would check its entry."""
    groups = tomllib.loads(FILE.read_text())
    _require_known(groups, [*HEADING_BY_GROUP, SINGLE_REQUEST])
    entries = []
    single_requests = {}
    for group, tables in groups.items():
        for table in tables:
            _require_known(table["releases"], known_releases)
            if release not in table["releases"]:
                continue
            reason = table["reason"].replace("\n", " ")
            if group == SINGLE_REQUEST:
                single_requests[table["call"]] = reason
                continue
            _require_known(table["parts"], known_parts)
            for part, pattern in product(table["parts"], table["tests"]):
                entries.append(Entry(group, part, pattern, reason))
    return LeftOut(entries, single_requests)


def _require_known(names: Collection[str], known: Collection[str]) -> None:
    for name in names:
        if name not in known:
            raise ValueError(f"{FILE.name} names `{name}`, which is none of: {', '.join(known)}")
