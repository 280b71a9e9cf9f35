"""The load sends one command at a time, so each check between two commands has exactly one right answer."""

import random
import threading
import uuid
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from charter_sdk import Charter, Unavailable

import application
from expectations import expect, wait_until
from model import SHARES, WATCHED, Command, Share, shares_after
from processes import Server

PAUSE_SECONDS = 0.05
# A server on a busy machine may lag and say so. Any other error of a server in service fails the check.
LAGGING = {"version_not_reached", "stale_answer"}


class Load:
    """Shares and unshares in a thread of its own. It also sends to servers that are stopping, down or starting."""

    def __init__(self, stack: ExitStack, servers: list[Server], token: str) -> None:
        self.commands: list[Command] = []
        self.acknowledged = Counter(dict.fromkeys(servers, 0))
        self.checks = Counter(dict.fromkeys(servers, 0))
        self.unanswered: Counter[str] = Counter()
        self.settled: Counter[str] = Counter()
        self.repetitions = 0
        self._clients = {server: stack.enter_context(application.connect(server, token)) for server in servers}
        self._stopping = threading.Event()
        self._abandoned = threading.Event()
        self._result = stack.enter_context(ThreadPoolExecutor(1)).submit(self._run)
        stack.callback(self._abandoned.set)

    def expect_running(self) -> None:
        """Raises the error that ended the load, if there is one."""
        if self._result.done():
            self._result.result()

    def stop(self) -> None:
        self._stopping.set()
        self._result.result()

    def _run(self) -> None:
        choices = random.Random(0)
        while not self._stopping.wait(PAUSE_SECONDS):
            share = WATCHED if len(self.commands) % 4 == 0 else choices.choice(SHARES)
            writer, other = choices.sample(list(self._clients), 2)
            key = uuid.uuid4().hex
            self._toggle(share, key, [writer, other])
            self._ask(other)
            self._ask(writer)
            if len(self.commands) % 5 == 0:
                self._repeat(other, key)

    def _toggle(self, share: Share, key: str, servers: list[Server]) -> None:
        """Without an answer, a command may or may not have been made. It is repeated until a server tells which."""
        gives = share not in shares_after(self.commands)
        attempts = 0

        def send(client: Charter) -> None:
            nonlocal attempts
            attempts += 1
            outcome = application.send(client, share, gives, key)
            is_right = outcome == ("created" if gives else "removed") or (attempts > 1 and outcome == "repeated")
            expect(is_right, f"Attempt {attempts} to change {share} had the outcome `{outcome}`, unlike the model.")
            self.commands.append(Command(share, gives, client.version))
            if attempts > 1:
                self.settled[outcome] += 1

        def is_acknowledged() -> bool:
            for server in servers:
                if self._attempt(server, send):
                    self.acknowledged[server] += 1
                    return True
            return False

        wait_until("a server acknowledges a command", is_acknowledged)

    def _ask(self, server: Server) -> None:
        def ask(client: Charter) -> None:
            client.observe(self.commands[-1].version)
            application.expect_answers(client, shares_after(self.commands))
            self.checks[server] += len(SHARES)

        wait_until(f"the {server.name} server answers", lambda: self._attempt(server, ask) or not server.in_service)

    def _repeat(self, server: Server, key: str) -> None:
        """Acts as if the last acknowledgement had been lost, which an orderly stop hardly ever causes."""

        def repeat(client: Charter) -> None:
            last = self.commands[-1]
            outcome = application.send(client, last.share, last.gives, key)
            expect(outcome == "repeated", f"The repetition of {last} had the outcome `{outcome}`.")
            self.repetitions += 1

        self._attempt(server, repeat)

    def _attempt(self, server: Server, call: Callable[[Charter], None]) -> bool:
        """Says whether the server answered."""
        expect(not self._abandoned.is_set(), "The check has ended before the load.")
        was_in_service = server.in_service
        try:
            call(self._clients[server])
        except Unavailable as error:
            if was_in_service and server.in_service and error.code not in LAGGING:
                raise
            self.unanswered[error.code] += 1
            return False
        return True
