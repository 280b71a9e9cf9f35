"""A real, temporary server for development and tests."""

import json
import os
import shutil
import subprocess
import sysconfig
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field, fields
from http import HTTPStatus

import httpx

START_SECONDS_MAX = 60
RESET_SECONDS_MAX = 60
STOP_SECONDS_MAX = 30


@dataclass(frozen=True)
class DevServer:
    """What `charter serve --dev` prints."""

    url: str
    token: str = field(repr=False)
    integration: str
    folder: str
    admin_username: str
    admin_password: str = field(repr=False)
    admin_token: str = field(repr=False)

    def reset(self) -> None:
        """Empties the application for the next test. Its catalog, its token and your clients keep working."""
        headers = {"Authorization": f"Bearer {self.token}"}
        response = httpx.post(f"{self.url}/dev/reset", headers=headers, timeout=RESET_SECONDS_MAX, trust_env=False)
        if response.status_code != HTTPStatus.NO_CONTENT:
            raise RuntimeError(f"Charter did not reset the application: {response.status_code} {response.text}")


@contextmanager
def dev_server(catalog: str | os.PathLike[str], *flags: str) -> Iterator[DevServer]:
    """Runs `charter serve --dev` with the catalog and further flags. Its data is deleted at the end."""
    command = [find_program(), "serve", "--dev", f"--catalog={os.fspath(catalog)}", *flags]
    with (
        tempfile.TemporaryFile("w+") as errors,
        subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors) as process,
        ThreadPoolExecutor(1) as reader,
    ):
        try:
            assert process.stdout is not None
            line = reader.submit(process.stdout.readline).result(START_SECONDS_MAX)
            if not line:
                process.wait(STOP_SECONDS_MAX)
                errors.seek(0)
                raise RuntimeError(f"`charter serve --dev` did not start: {errors.read().strip()}")
            printed = json.loads(line)
            yield DevServer(**{member.name: printed[member.name] for member in fields(DevServer)})
        finally:
            process.terminate()
            try:
                process.wait(STOP_SECONDS_MAX)
            finally:
                process.kill()


def find_program() -> str:
    """Returns `CHARTER_PROGRAM`, or the `charter` that pip installed for this Python, or the one on the path."""
    program = (
        os.environ.get("CHARTER_PROGRAM")
        or shutil.which("charter", path=sysconfig.get_path("scripts"))
        or shutil.which("charter")
    )
    if not program:
        raise FileNotFoundError("the program `charter` is missing: install it, or set CHARTER_PROGRAM to its path")
    return program
