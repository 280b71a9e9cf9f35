"""Runs the tests that the previous release had for its SDKs, against the server in CHARTER_PROGRAM."""

import argparse
import sys
import tempfile
import tomllib
from fnmatch import fnmatchcase
from pathlib import Path

import mixed_tree
from parts import PARTS, Outcome

BREAKS = Path(__file__).with_name("breaks.toml")


def read_breaks(sdks: str) -> dict[str, str]:
    """Returns the patterns of the tests that may fail, each with the heading of its upgrade step."""
    newest_release = (mixed_tree.CHECKOUT / "CHANGELOG.md").read_text().split("\n## ")[1]
    step_by_pattern: dict[str, str] = {}
    for step, patterns in tomllib.loads(BREAKS.read_text())[sdks].items():
        if f"# {step}\n" not in newest_release:
            raise ValueError(f"{BREAKS.name} names the upgrade step `{step}`, which the changelog lacks")
        step_by_pattern |= dict.fromkeys(patterns, step)
    return step_by_pattern


def faults_of(part: str, outcome: Outcome, step_by_pattern: dict[str, str]) -> list[str]:
    if not outcome.has_finished or not outcome.passed:
        return [f"{part}: the tests did not compile, or did not run to their end"]
    faults = []
    for test in sorted(f"{part}: {name}" for name in outcome.failed):
        steps = [step for pattern, step in step_by_pattern.items() if fnmatchcase(test, pattern)]
        if steps:
            print(f"  `{test}` fails, as the upgrade step `{steps[0]}` says.")
        else:
            faults.append(test)
    return faults


def run_part(part: str, tree: Path, step_by_pattern: dict[str, str]) -> list[str]:
    outcome = PARTS[part](tree)
    print(f"{part}: {len(outcome.passed)} of {len(outcome.passed | outcome.failed)} passed")
    faults = faults_of(part, outcome, step_by_pattern)
    print(outcome.output if faults else "", end="", flush=True)
    return faults


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", metavar="COMMIT")
    parser.add_argument("--sdks", choices=["previous", "current"], required=True, help="the SDKs that are tested")
    parser.add_argument("--parts", default="*", metavar="PATTERN", help=f"selects among: {', '.join(PARTS)}")
    arguments = parser.parse_args()
    parts = [part for part in PARTS if fnmatchcase(part, arguments.parts)]
    if not parts:
        parser.error("no part has such a name")
    step_by_pattern = read_breaks(arguments.sdks)

    print(f"The tests of {arguments.release}, with the {arguments.sdks} SDKs:", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        mixed_tree.build(arguments.release, Path(folder), has_current_sdks=arguments.sdks == "current")
        faults = [fault for part in parts for fault in run_part(part, Path(folder), step_by_pattern)]
    for fault in faults:
        print(f"FAILED {fault}", file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
