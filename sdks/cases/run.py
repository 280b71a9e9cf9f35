"""Runs cases.json against the drivers of SDKs. README.md describes both."""

import argparse
import itertools
import json
import os
import shlex
import socket
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import Any

from proxy import ID_HEADERS, Proxy, Request, proxy_of
from server import FOLDER, started

Json = dict[str, Any]

# The first call may wait for a compiler.
CALL_SECONDS_MAX = 300
CLIENT = {"timeout_ms": 30_000, "retries": 3, "max_wait_ms": 5000, "allow_stale": False}
RATE_LIMIT = ["--credential-rate", "5"]
EXPECTATIONS = {"faults", "ok", "error", "mentions", "count", "includes", "requests", "keys", "sent", "save"}


class Failure(Exception):
    pass


@dataclass
class Driver:
    process: subprocess.Popen[str]
    reader: ThreadPoolExecutor

    def call(self, call: Json) -> Json:
        assert self.process.stdin is not None and self.process.stdout is not None
        print(json.dumps(call), file=self.process.stdin, flush=True)
        line = self.reader.submit(self.process.stdout.readline).result(CALL_SECONDS_MAX)
        if not line:
            raise EOFError("the driver has ended")
        reply: Json = json.loads(line)
        return reply


@contextmanager
def driver_of(command: str, closed_url: str) -> Iterator[Driver]:
    # An SDK that took its proxy from the environment would reach nothing.
    proxies = {"http_proxy": closed_url, "HTTP_PROXY": closed_url, "no_proxy": "", "NO_PROXY": ""}
    pipe = subprocess.PIPE
    with (
        subprocess.Popen(shlex.split(command), stdin=pipe, stdout=pipe, text=True, env=os.environ | proxies) as process,
        ThreadPoolExecutor(1) as reader,
    ):
        try:
            yield Driver(process, reader)
            process.communicate(timeout=CALL_SECONDS_MAX)
        finally:
            process.kill()


def expand(value: object, names: dict[str, str]) -> Any:  # noqa: ANN401 - it has the type of the value
    """Replaces each `{name}` in texts, and each `{"repeat": …, "item": …}` in a list by that many items."""
    if isinstance(value, str):
        for name, text in names.items():
            value = value.replace(f"{{{name}}}", text)
        return value
    if isinstance(value, dict):
        return {name: expand(member, names) for name, member in value.items()}
    if not isinstance(value, list):
        return value
    items = []
    for item in value:
        if isinstance(item, dict) and "repeat" in item:
            items += [expand(item["item"], names | {"n": str(number)}) for number in range(item["repeat"])]
        else:
            items.append(expand(item, names))
    return items


def names_in(value: object, name: str) -> dict[str, str]:
    """Returns the texts in a result by their paths, such as `asked.answer.grant`."""
    if isinstance(value, str):
        return {name: value}
    names: dict[str, str] = {}
    if isinstance(value, dict):
        for member, part in value.items():
            names |= names_in(part, f"{name}.{member}")
    return names


def expect(what: str, found: object, expected: object) -> None:
    # As JSON, because Python takes 1 for true.
    if json.dumps(found, sort_keys=True) != json.dumps(expected, sort_keys=True):
        raise Failure(f"{what} is {json.dumps(found)[:400]}, and not {json.dumps(expected)[:400]}")


def expect_members(result: Json, members: Json) -> None:
    for name, expected in members.items():
        if name not in result:
            raise Failure(f"{json.dumps(result)[:400]} lacks `{name}`")
        found = result[name]
        if isinstance(expected, dict) and isinstance(found, dict):
            expect_members(found, expected)
        elif name == "differences":
            expect(f"the number of differences in {json.dumps(found)[:400]}", len(found), len(expected))
            for difference, expected_difference in zip(found, expected, strict=True):
                expect_members(difference, expected_difference)
        else:
            expect(f"`{name}`", sorted(found) if name in ("parents", "allow", "deny") else found, expected)


def check_reply(step: Json, reply: Json) -> None:
    if ("error" in step) != ("error" in reply):
        raise Failure(f"the reply is {json.dumps(reply)[:400]}")
    if "error" in step:
        if step.get("mentions", "") not in reply["error"].get("text", ""):
            raise Failure(f"the text of {json.dumps(reply)} lacks `{step['mentions']}`")
        for name, expected in step["error"].items():
            found = reply["error"].get(name)
            expect(f"`{name}` of {json.dumps(reply)}", int(found) if isinstance(found, float) else found, expected)
    elif "includes" in step:
        expect(f"the number of `{step['includes']}` in the result", reply["ok"].count(step["includes"]), 1)
    elif "count" in step:
        expect("the number of different results", len(set(reply["ok"])), step["count"])
    elif isinstance(step.get("ok"), dict):
        expect_members(reply["ok"], step["ok"])
    else:
        expect("the result", reply["ok"], step.get("ok"))


def check_requests(step: Json, requests: list[Request]) -> None:
    # The length of such a list depends on the cases before it.
    if "includes" not in step:
        expect("the number of requests", len(requests), step.get("requests", max(1, len(step.get("faults", [])))))
    if "keys" in step:
        keys = {request.headers.get("idempotency-key") for request in requests}
        expect("the number of idempotency keys", 0 if None in keys else len(keys), step["keys"])
    for header in ID_HEADERS:
        ids = {request.headers.get(header) for request in requests} - {None}
        expect(f"the number of different ids in `{header}`", len(ids), len(requests))
    for request in requests:
        for name, expected in step.get("sent", {}).items():
            expect(f"the header `{name}`", request.headers.get(name), expected)
    for earlier, later in itertools.pairwise(requests):
        # Timers of some languages are a millisecond early.
        if later.arrived - earlier.arrived < earlier.retry_after - 0.01:
            raise Failure("a request came before its `Retry-After`")


def run_step(step: Json, driver: Driver, proxy: Proxy) -> Json:
    call = {name: value for name, value in step.items() if name not in EXPECTATIONS}
    if call["call"] == "connect":
        call = {"url": proxy.url, "token": proxy.upstream.token, **CLIENT, **call}
    if call["call"] in ("connect", "version", "observe"):
        step = {"requests": 0, **step}
    proxy.begin_step(step.get("faults", []))
    reply = driver.call(call)
    proxy.step_ended.set()
    if proxy.upstream.token in json.dumps(reply):
        raise Failure("the reply contains the token")
    check_reply(step, reply)
    check_requests(step, proxy.requests)
    return reply


def run_case(case: Json, world: Json, driver: Driver, proxy: Proxy) -> bool:
    proxy.upstream.post("changes", world)
    names = {"admin_token": proxy.upstream.admin_token, "catalog": (FOLDER / "catalog.yaml").read_text()}
    if "outside" in case:
        names |= names_in(proxy.upstream.post("objects", case["outside"], as_administrator=True), "outside")
    for number, step in enumerate([{"call": "connect", **case.get("client", {})}, *case["steps"]]):
        try:
            reply = run_step(expand(step, names), driver, proxy)
        except Failure as failure:
            print(f"  FAILED {case['name']}\n    step {number}, `{step['call']}`: {failure}", flush=True)
            return False
        if "save" in step:
            names |= names_in(reply["ok"], step["save"])
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--driver", action="append", required=True, metavar="NAME=COMMAND")
    parser.add_argument("--only", default="", metavar="TEXT", help="run the cases with this text in their name")
    arguments = parser.parse_args()
    file = json.loads((FOLDER / "cases.json").read_text(encoding="utf-8"))
    cases = [case for case in file["cases"] if arguments.only in case["name"]]
    if not cases or any("=" not in driver for driver in arguments.driver):
        parser.error("a driver is NAME=COMMAND" if cases else "no case has this text in its name")
    failures = 0
    numbers = itertools.count()
    with ExitStack() as stack:
        # Bound and not listening, so it refuses connections, and no other program can take it.
        closed = stack.enter_context(socket.socket())
        closed.bind(("127.0.0.1", 0))
        closed_url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        ordinary = stack.enter_context(proxy_of(stack.enter_context(started())))
        limited = stack.enter_context(proxy_of(stack.enter_context(started(*RATE_LIMIT))))
        for proxy, role in itertools.product([ordinary, limited], file["roles"]):
            proxy.upstream.post("roles", role)
        for name, command in (driver.split("=", 1) for driver in arguments.driver):
            passed = 0
            with driver_of(command, closed_url) as driver:
                for case in cases:
                    names = {"c": f"c{next(numbers)}-", "closed": closed_url}
                    proxy = limited if case.get("rate_limit") else ordinary
                    passed += run_case(expand(case, names), expand(file["world"], names), driver, proxy)
            print(f"{name}: {passed} of {len(cases)} cases passed", flush=True)
            failures += len(cases) - passed
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
