"""What the log and the tables must hold once the load has ended."""

from typing import Any

from expectations import expect
from model import Command, Share
from processes import Server


def find_commands(events: list[dict[str, Any]], commands: list[Command], ids: dict[str, str]) -> dict[int, Command]:
    """Returns the commands by their offsets. The log must have each once, in order, and no other share."""
    names = {identifier: name for name, identifier in ids.items()}
    grants: dict[str, Share] = {}
    logged: list[tuple[int, Share, bool]] = []
    for event in events:
        payload = event["payload"]
        if event["type"] == "grant.issued" and payload["scope"].get("id") in names:
            grants[payload["grant"]] = Share(names[payload["subject"]["id"]], names[payload["scope"]["id"]])
            logged.append((event["offset"], grants[payload["grant"]], True))
        elif event["type"] == "grant.revoked" and payload["grant"] in grants:
            logged.append((event["offset"], grants[payload["grant"]], False))

    expect(len(logged) == len(commands), f"The log has {len(logged)} commands, but {len(commands)} were acknowledged.")
    found = {}
    previous_version = 0
    for (offset, share, gives), command in zip(logged, commands, strict=True):
        is_same = (share, gives) == (command.share, command.gives) and previous_version < offset <= command.version
        expect(is_same, f"The event at offset {offset} is not that of {command}.")
        found[offset] = command
        previous_version = command.version
    return found


def expect_two_versions(server: Server, program: str) -> None:
    """The new release must have its own tables of the history, while the old release's tables stay active."""
    history = next(it for it in server.rows(program, "system", "projections", "ls") if it["name"] == "audit_history")
    active = [it["version"] for it in history["generations"] if it["active"]]
    new = [it["version"] for it in history["generations"] if it["new"]]
    expect(new == [history["version"]] and bool(active) and active < new, f"No later version waits in {history}.")
    print(f"Version {active[0]} of the history is active, and the {server.name} server reads version {new[0]}.")
