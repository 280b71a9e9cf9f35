"""Runs each part of a release's tests in the mixed tree, and reads which tests have passed."""

import json
import os
import re
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from xml.etree import ElementTree

# With any other status, pytest was interrupted or found no test.
PYTEST_HAS_FINISHED = (0, 1)


@dataclass(frozen=True)
class Outcome:
    """A test that was skipped, or that a crash kept from running, counts as failed."""

    passed: set[str]
    failed: set[str]
    output: str
    # Whether the runner came to its end, so that the two sets have all tests.
    has_finished: bool


def _run(command: list[str], folder: Path) -> subprocess.CompletedProcess[str]:
    # An inherited path could offer Python another copy of the SDK.
    variables = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    return subprocess.run(
        command, cwd=folder, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    )


def _read_junit(report: Path, output: str, name_of: Callable[[ElementTree.Element], str]) -> Outcome:
    passed = set()
    failed = set()
    for case in ElementTree.parse(report).iter("testcase"):
        if any(child.tag in ("failure", "error", "skipped") for child in case):
            failed.add(name_of(case))
        else:
            passed.add(name_of(case))
    return Outcome(passed - failed, failed, output, has_finished=True)


def _unfinished(output: str) -> Outcome:
    return Outcome(set(), set(), output, has_finished=False)


def _python_tests(tree: Path) -> Outcome:
    def name_of(case: ElementTree.Element) -> str:
        module = case.attrib["classname"].removeprefix("tests.")
        return f"{module}.py::{case.attrib['name']}"

    report = tree / "python.xml"
    process = _run(["./check.sh", "test", "--tb=short", f"--junit-xml={report}"], tree / "sdks/python")
    if process.returncode not in PYTEST_HAS_FINISHED or not report.exists():
        return _unfinished(process.stdout)
    return _read_junit(report, process.stdout, name_of)


def _typescript_tests(tree: Path) -> Outcome:
    sdk = tree / "sdks/typescript"
    compiler = _run(["node_modules/.bin/tsc"], sdk)
    if compiler.returncode != 0:
        return _unfinished(compiler.stdout)

    report = tree / "typescript.xml"
    to_output = ["--test-reporter=spec", "--test-reporter-destination=stdout"]
    to_report = ["--test-reporter=junit", f"--test-reporter-destination={report}"]
    files = [f"build/tests/{source.stem}.js" for source in sorted(sdk.glob("tests/*.test.ts"))]
    process = _run(["node", "--test", *to_output, *to_report, *files], sdk)
    if not report.exists():
        return _unfinished(process.stdout)
    outcome = _read_junit(report, process.stdout, lambda case: case.attrib["name"])
    # The report has no entry for a test that fails although its subtests pass.
    if process.returncode != 0 and not outcome.failed:
        return _unfinished(process.stdout)
    return outcome


def _go_tests(tree: Path) -> Outcome:
    sdk = tree / "sdks/go"
    sources = "".join(file.read_text() for file in sdk.glob("e2e/*_test.go"))
    names = set(re.findall(r"^func (Test\w+)\(\w+ \*testing\.T\)", sources, re.MULTILINE))
    process = _run(["./check.sh", "test", "-v"], sdk)
    passed = set(re.findall(r"^--- PASS: (\w+)", process.stdout, re.MULTILINE))
    has_finished = re.search(r"^(PASS|FAIL)$", process.stdout, re.MULTILINE) is not None
    return Outcome(passed, names - passed, process.stdout, has_finished)


def _shared_cases(driver: str, tree: Path) -> Outcome:
    cases = json.loads((tree / "sdks/cases/cases.json").read_text())["cases"]
    names = {case["name"] for case in cases}
    process = _run(["python3", "sdks/cases/run.py", "--driver", f"driver={driver}"], tree)
    if f" of {len(cases)} cases passed" not in process.stdout:
        return _unfinished(process.stdout)
    failed = set(re.findall(r"^  FAILED (.*)", process.stdout, re.MULTILINE))
    return Outcome(names - failed, failed, process.stdout, has_finished=True)


PARTS: dict[str, Callable[[Path], Outcome]] = {
    "python": _python_tests,
    "python-cases": partial(_shared_cases, "sdks/python/check.sh driver"),
    "asyncio-cases": partial(_shared_cases, "sdks/python/check.sh driver --async"),
    "typescript": _typescript_tests,
    "typescript-cases": partial(_shared_cases, "sdks/typescript/check.sh driver"),
    "go": _go_tests,
    "go-cases": partial(_shared_cases, "sdks/go/check.sh driver"),
}
