"""Waits for the tables that a server builds from the log."""

from typing import Any

from expectations import expect, wait_until
from processes import Server


def wait_for_tables(server: Server, program: str, head: int) -> None:
    def is_current(projection: dict[str, Any]) -> bool:
        expect(projection["status"] != "stopped", f"A projection has stopped: {projection}")
        return projection["status"] == "following" and any(
            generation["active"] and generation["version"] == projection["version"] and generation["offset"] >= head
            for generation in projection["generations"]
        )

    def are_current() -> bool:
        projections = server.rows(program, "system", "projections", "ls")
        return bool(projections) and all(map(is_current, projections))

    wait_until(f"the tables of the {server.name} server reach version {head}", are_current)
    print(f"The tables of the {server.name} server reached version {head}.")
