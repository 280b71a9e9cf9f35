"""Servers and commands. Every process ends with the `ExitStack` that it was started with."""

import json
import os
import re
import socket
import subprocess
import threading
import uuid
from collections.abc import Container
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import httpx

from expectations import PATIENCE_SECONDS, expect, wait_until

PASSWORD = "a long sentence for a short-lived installation"


def create_database() -> str:
    name = f"fleet_{uuid.uuid4().hex}"
    run_sql(f"CREATE DATABASE {name}")
    return urlsplit(os.environ["CHARTER_TEST_POSTGRES_URL"])._replace(path=f"/{name}").geturl()


def drop_database(url: str) -> None:
    run_sql(f"DROP DATABASE {urlsplit(url).path.removeprefix('/')} WITH (FORCE)")


def create_wrapping_key(program: str, folder: Path) -> str:
    file = str(folder / "wrapping.key")
    command = [program, "system", "keys", "create-wrapping-key", file]
    subprocess.run(command, check=True, capture_output=True, timeout=PATIENCE_SECONDS)
    return file


def run_sql(statement: str) -> None:
    command = ["psql", "-Xq", "-c", statement, os.environ["CHARTER_TEST_POSTGRES_URL"]]
    subprocess.run(command, check=True, timeout=PATIENCE_SECONDS)


class Process:
    """A program that runs in the background in the folder of a path, and writes to its files `.out` and `.err`."""

    def __init__(self, stack: ExitStack, path: Path, command: list[str], variables: dict[str, str]) -> None:
        self.output = path.with_suffix(".out")
        self._errors = path.with_suffix(".err")
        with self.output.open("w") as output, self._errors.open("w") as errors:
            child = subprocess.Popen(
                command, cwd=path.parent, env=variables, stdin=subprocess.DEVNULL, stdout=output, stderr=errors
            )
        self._child = stack.enter_context(child)
        stack.callback(child.kill)

    def expect_running(self) -> None:
        code = self._child.poll()
        expect(code is None, f"A process ended by itself with {code}. See {self._errors}.")

    def stop(self) -> None:
        self.expect_running()
        self._child.terminate()
        code = self._child.wait(PATIENCE_SECONDS)
        expect(code == 0, f"A process ended with {code} after SIGTERM. See {self._errors}.")

    def is_running(self) -> bool:
        return self._child.poll() is None

    def kill(self) -> None:
        self._child.kill()
        self._child.wait(PATIENCE_SECONDS)

    def whole_lines(self) -> list[str]:
        """Returns the output so far, without a last line that is still being written."""
        return self.output.read_text().split("\n")[:-1]


class Server:
    """An address, a data folder and a sign-in, which stay the same when the program is replaced."""

    _process: Process

    def __init__(self, stack: ExitStack, folder: Path, settings: dict[str, str]) -> None:
        # This socket never listens. It keeps the port from being given to another program while the server is down.
        reservation = stack.enter_context(socket.socket())
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        self._address = f"127.0.0.1:{reservation.getsockname()[1]}"
        self._stack = stack
        self._starts = 0
        folder.mkdir()
        self.folder = folder
        self.name = folder.name
        self.url = f"http://{self._address}"
        self.in_service = False
        # A stop waits for the requests that hold this lock, as it would wait for a load balancer to drain.
        self.traffic = threading.Lock()
        # These are the codes with which `/readyz` has refused.
        self.not_ready: set[str] = set()
        self.variables = {
            "HOME": str(folder),
            "TMPDIR": str(folder),
            "CHARTER_DATA": str(folder / "data"),
            "CHARTER_SERVER": self.url,
            **settings,
        }

    def start(self, program: str) -> None:
        self._starts += 1
        command = [program, "serve", "--listen", self._address]
        self._process = Process(self._stack, self.folder / f"serve-{self._starts}", command, self.variables)
        wait_until(f"the {self.name} server is ready", self._is_ready)
        self.in_service = True

    def stop(self) -> None:
        self.in_service = False
        with self.traffic:
            self._process.stop()

    def kill(self) -> None:
        self.in_service = False
        self._process.expect_running()
        self._process.kill()

    def _is_ready(self) -> bool:
        self._process.expect_running()
        try:
            response = httpx.get(f"{self.url}/readyz", timeout=PATIENCE_SECONDS, trust_env=False)
        except httpx.ConnectError:
            return False
        if response.status_code != 200:
            self.not_ready.add(response.json()["code"])
        return response.status_code == 200

    def set_up(self, program: str) -> None:
        # A server tells its setup code only in its banner.
        def codes() -> list[str]:
            return re.findall(r"--code (\S+)\s", self._process.output.read_text())

        wait_until("the server prints its setup code", lambda: bool(codes()))
        self.run(program, "setup", "--code", codes()[0], "--username", "ada", "--password-stdin", stdin=PASSWORD)

    def sign_in(self, program: str) -> None:
        self.run(program, "login", "ada", "--password-stdin", stdin=PASSWORD)

    def attempt(self, *command: str, stdin: str = "", token: str | None = None) -> subprocess.CompletedProcess[str]:
        """Runs a command on this server's host. Without a token, the command uses the host's sign-in."""
        variables = self.variables | ({"CHARTER_TOKEN": token} if token else {})
        return subprocess.run(
            command, env=variables, input=stdin, capture_output=True, text=True, timeout=PATIENCE_SECONDS
        )

    def run(self, *command: str, stdin: str = "", token: str | None = None, exits: Container[int] = (0,)) -> str:
        """Runs a command that must succeed, and returns its output."""
        done = self.attempt(*command, stdin=stdin, token=token)
        code = done.returncode
        expect(code in exits, f"`{' '.join(command)}` ended with {code}.\n{done.stdout}{done.stderr}")
        return done.stdout

    def record(self, *command: str, token: str | None = None) -> dict[str, Any]:
        return dict(json.loads(self.run(*command, "-o", "json", token=token)))

    def rows(self, *command: str) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.run(*command, "-o", "jsonl").splitlines()]
