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


def expect_tables_of_both_releases(old_server: Server, new_server: Server, program: str) -> None:
    """The old release's tables must stay active, and the new release must have its own where their versions differ."""
    old_versions = {it["name"]: it["version"] for it in old_server.rows(program, "system", "projections", "ls")}
    for projection in new_server.rows(program, "system", "projections", "ls"):
        name, version = projection["name"], projection["version"]
        old_version = old_versions.get(name, version)
        active = [it["version"] for it in projection["generations"] if it["active"]]
        waiting = [it["version"] for it in projection["generations"] if it["new"]]
        expect(active in ([], [old_version]), f"The old release's tables are not active in {projection}.")
        expect(waiting == ([] if version == old_version else [version]), f"Other tables wait in {projection}.")
        print(f"The old server reads version {old_version} of {name}, and the new server reads version {version}.")
