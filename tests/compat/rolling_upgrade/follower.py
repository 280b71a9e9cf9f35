"""A follower of the new release, which runs through the whole upgrade without a restart."""

import json
from contextlib import ExitStack
from typing import Any

from expectations import expect, wait_until
from model import PERMISSION, WATCHED, Command, shares_at
from processes import Process, Server


class Follower:
    def __init__(self, stack: ExitStack, program: str, server: Server, user_id: str, source: str) -> None:
        self.server = server
        self._source = source
        self._name = f"follower on {source.upper()}"
        command = [program, "follow", "-o", "jsonl", "--check", user_id, PERMISSION, WATCHED.document]
        variables = server.variables if source == "nats" else {**server.variables, "CHARTER_NATS_URL": "none"}
        self._process = Process(stack, server.folder / "follow", command, variables)
        wait_until(f"the {self._name} has started", lambda: bool(self._printed("status")))

    def has_allowed_and_denied_after(self, version: int) -> bool:
        return {True, False} <= {row["allowed"] for row in self._printed("decision") if row["version"] > version}

    def finish(self, commands: dict[int, Command], head: int) -> None:
        """Waits for the last version, and compares each decision with the model at the decision's version."""

        def is_current() -> bool:
            status, decision = self._printed("status")[-1], self._printed("decision")[-1]
            return status["version"] >= head and status["source"] == self._source and decision["allowed"] is not None

        wait_until(f"the {self._name} reaches version {head}", is_current)
        printed = self._printed("decision")
        # A follower rightly refuses to decide while its server can't confirm its state.
        decisions = [(row["version"], row["allowed"]) for row in printed if row["allowed"] is not None]
        # It prints only changes, so its last decision is also its answer at the last version.
        for version, allowed in [*decisions, (head, decisions[-1][1])]:
            is_right = allowed == (WATCHED in shares_at(commands, version))
            expect(is_right, f"The {self._name} answered {allowed} at version {version}, unlike the model.")
        self._process.stop()
        refusals = len(printed) - len(decisions)
        print(f"The {self._name} reached version {head}, with {len(decisions)} right decisions and {refusals} unknown.")

    def _printed(self, kind: str) -> list[dict[str, Any]]:
        self._process.expect_running()
        return [row[kind] for row in map(json.loads, self._process.whole_lines()) if kind in row]
