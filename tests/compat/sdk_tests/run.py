"""Runs the tests that an earlier release had for its SDKs, with today's SDKs and today's server."""

import argparse
import sys
import tempfile
import textwrap
import time
from itertools import groupby
from pathlib import Path

import left_out
import mixed_tree
from left_out import Entry, LeftOut
from parts import PARTS, Outcome


def faults_of(outcome: Outcome, entries: list[Entry]) -> list[str]:
    """Returns what fails the suite. The tests that are left out run too, so that the list can't name a passing test."""
    if not outcome.has_finished:
        return ["the tests did not compile, or did not run to their end"]
    faults = []
    if not outcome.passed:
        faults.append("no test has passed")

    unexplained = set(outcome.failed)
    for entry in entries:
        failed = entry.matches(outcome.failed)
        passed = entry.matches(outcome.passed)
        unexplained -= failed
        if not failed and not passed:
            faults.append(f"`{entry.pattern}` of {left_out.FILE.name} matches no test")
        faults += [f"`{test}` passes: remove it from {left_out.FILE.name}" for test in sorted(passed)]
    return faults + [f"`{test}` fails" for test in sorted(unexplained)]


def print_left_out(heading: str, reason: str, tests: set[str]) -> None:
    print(f"  Left out, {heading}:")
    print(textwrap.fill(reason, width=120, initial_indent="    ", subsequent_indent="    "))
    for test in sorted(tests):
        print(f"    - {test}")


def print_entries(outcome: Outcome, entries: list[Entry]) -> None:
    for reason, same_reason in groupby(entries, key=lambda entry: entry.reason):
        explained = list(same_reason)
        tests = {test for entry in explained for test in entry.matches(outcome.failed)}
        print_left_out(left_out.HEADING_BY_GROUP[explained[0].group], reason, tests)


def expect_single_requests(tree: Path, reason_by_call: dict[str, str]) -> list[str]:
    faults = []
    for call, reason in reason_by_call.items():
        cases = mixed_tree.expect_single_request(tree, call)
        print_left_out(f"only the earlier number of requests of `{call}`", reason, cases)
        if not cases:
            faults.append(f"`{call}` of {left_out.FILE.name} matches no case with several requests")
    return faults


def run_part(part: str, tree: Path, entries: list[Entry]) -> list[str]:
    began = time.monotonic()
    outcome = PARTS[part](tree)
    seconds = time.monotonic() - began
    faults = faults_of(outcome, entries)
    if faults:
        print(outcome.output)
    total = len(outcome.passed) + len(outcome.failed)
    print(f"{part}: {len(outcome.passed)} of {total} passed, in {seconds:.0f} s")
    print_entries(outcome, entries)
    sys.stdout.flush()
    return [f"{part}: {fault}" for fault in faults]


def run_release(release: str, parts: list[str], excused: LeftOut) -> list[str]:
    with tempfile.TemporaryDirectory() as folder:
        tree = Path(folder)
        mixed_tree.build(release, tree)
        foreign = mixed_tree.foreign_sources(tree)
        if foreign:
            return [f"the tests would import `{path}`, which is not today's" for path in foreign]
        faults = expect_single_requests(tree, excused.single_requests)
        for part in parts:
            of_part = [entry for entry in excused.entries if entry.part == part]
            faults += run_part(part, tree, of_part)
        return faults


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", metavar="COMMIT")
    parser.add_argument("--known-releases", nargs="+", required=True, metavar="COMMIT")
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS), help="run only these parts")
    arguments = parser.parse_args()
    excused = left_out.read(arguments.release, arguments.known_releases, PARTS)

    print(f"The tests of {arguments.release}, with today's SDKs:", flush=True)
    faults = run_release(arguments.release, arguments.parts, excused)
    for fault in faults:
        print(f"FAILED {arguments.release}, {fault}", file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
