"""Runs the tests that the previous release had for its SDKs, against the server in CHARTER_PROGRAM."""

import argparse
import sys
import tempfile
from fnmatch import fnmatchcase
from pathlib import Path

import breaks
import mixed_tree
from parts import PARTS, Outcome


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
    step_by_pattern = breaks.tests_that_may_fail(arguments.sdks)

    print(f"The tests of {arguments.release}, with the {arguments.sdks} SDKs:", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        mixed_tree.build(arguments.release, Path(folder), has_current_sdks=arguments.sdks == "current")
        if arguments.sdks == "current":
            breaks.follow_upgrade_steps(Path(folder))
        faults = [fault for part in parts for fault in run_part(part, Path(folder), step_by_pattern)]
    for fault in faults:
        print(f"FAILED {fault}", file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
