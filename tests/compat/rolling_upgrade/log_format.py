"""What holds while the log has its old format, and once the last old server has stopped."""

import httpx

import application
from expectations import PATIENCE_SECONDS, expect, wait_until
from processes import Server

LEAVER = "leaver"


def expect_access_taken_away(new_server: Server, old_server: Server, program: str, token: str) -> None:
    """Takes access away through the new server in each way, and asks the old server about the result."""

    def expect_access(is_allowed: bool, after: str) -> None:
        def agrees() -> bool:
            check = old_server.attempt(program, "check", LEAVER, "core.group.read")
            return check.stdout.strip() == ("yes" if is_allowed else "no")

        wait_until(f"the old server answers {is_allowed} after `{after}`", agrees)

    old_server.run(program, "group", "create", "readers")
    new_server.run(program, "user", "create", LEAVER)
    wait_until(
        "the new server has the group", lambda: new_server.attempt(program, "group", "show", "readers").returncode == 0
    )
    new_server.run(program, "grant", "allow", "group:readers", "-p", "core.group.read")
    for command, is_allowed in [
        (f"group add readers {LEAVER}", True),
        (f"group remove readers {LEAVER} --yes", False),
        (f"group add readers {LEAVER}", True),
        (f"user suspend {LEAVER} --yes", False),
        (f"user reactivate {LEAVER}", True),
    ]:
        new_server.run(program, *command.split())
        expect_access(is_allowed, command)

    administrator = new_server.record(program, "account", "token", "create", "offboarding")["secret"]
    headers = {"Authorization": f"Bearer {administrator}"}
    address = f"{new_server.url}/api/v1/users/{LEAVER}/offboard"
    refusal = httpx.post(address, json={}, headers=headers, timeout=PATIENCE_SECONDS).json()
    expect(refusal.get("code") == "upgrade_in_progress", f"The offboarding was not held back: {refusal}")
    expect_access(False, "the refused offboarding")
    application.expect_repair_beside_new_group(new_server, token)
    print("Access was taken away in each way while the log had its old format.")


def expect_new_format(new_server: Server, stopped_server: Server, old: str, new: str) -> None:
    def has_changed() -> bool:
        return bool(new_server.rows(new, "audit", "--type", "installation.format_changed"))

    wait_until("the log has the new format", has_changed)
    new_server.run(new, "user", "offboard", LEAVER, "--yes")
    start = stopped_server.attempt(old, "serve", "--listen", "127.0.0.1:0")
    is_refused = start.returncode != 0 and "installation.format_changed" in start.stderr
    expect(is_refused, f"A server of the old release did not stop at the new format: {start.stderr}")
    print("The old release no longer starts.")
