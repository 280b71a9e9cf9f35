"""The operator's second result: a restore says how far its log reaches, and exits with 3 if it knows of a loss."""

import json
import shutil
from dataclasses import dataclass
from pathlib import Path

from api import Json
from company import Company
from results import Result, require

INCOMPLETE = 3


@dataclass(frozen=True)
class Verdict:
    exit_code: int
    # This is the offset of the last restored event.
    reach: int
    missing: list[Json]


@dataclass(frozen=True)
class Segment:
    first: int
    last: int
    file: Path


def restore(company: Company, *options: str) -> Verdict:
    command = [company.restorer, "system", "restore", *options, "-o", "json"]
    done = company.servers[0].attempt(*command)
    require(Result.OPERATOR, done.returncode in [0, INCOMPLETE], f"A restore has failed: {done.stderr}")
    report = json.loads(done.stdout)
    return Verdict(done.returncode, report["restored"], report["verdict"]["missing"])


def expect_complete(verdict: Verdict, head: int) -> None:
    holds = verdict == Verdict(exit_code=0, reach=head, missing=[])
    require(Result.VERDICT, holds, f"The log had {head} events, and none was lost. The restore said {verdict}.")


def try_without_a_segment(company: Company, head: int) -> None:
    """A trial restore uses a copy of the backups that lacks the last segment but one."""
    backups = company.folder / "spoiled-backups"
    trial = company.folder / "trial"
    shutil.copytree(company.folder / "backups", backups)
    lost = segments_in(backups)[-2]
    lost.file.unlink()
    verdict = restore(company, "--backups", str(backups), "--trial", str(trial))
    missing = [{key: it.get(key) for key in ["kind", "first", "last"]} for it in verdict.missing]
    # The server merges small segments, so the lost segment may begin before the end of a whole backup.
    reach = max(lost.first - 1, *whole_backup_offsets(backups))
    expected = [{"kind": "events", "first": reach + 1, "last": head}]
    holds = verdict.exit_code == INCOMPLETE and verdict.reach == reach and missing == expected
    require(Result.VERDICT, holds, f"The log had {head} events. Without {lost}, the trial said {verdict}.")
    shutil.rmtree(backups)
    shutil.rmtree(trial)


def whole_backup_offsets(folder: Path) -> list[int]:
    """A whole backup's name ends with its last offset and a hash."""
    return [int(file.stem.split("-")[-2]) for file in folder.glob("*.backup")]


def segments_in(folder: Path) -> list[Segment]:
    """A segment's name ends with its first offset, its last offset and a hash."""
    segments = []
    for file in folder.glob("*.segment"):
        first, last, _ = file.stem.split("-")[-3:]
        segments.append(Segment(int(first), int(last), file))
    return sorted(segments, key=lambda segment: segment.first)
