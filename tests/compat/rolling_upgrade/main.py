"""The steps of the check, which follow docs/operate/upgrades.md. Start it with ../rolling-upgrade.sh."""

import json
import os
import shlex
import shutil
import signal
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import application
import log_format
import store
from expectations import expect, wait_until
from follower import Follower
from lists import Lists
from load import Load
from model import SHARES, WATCHED, Command, shares_at
from processes import Server, create_database, create_wrapping_key
from tables import wait_for_tables

# Each server in service must acknowledge this many commands in each phase.
COMMANDS_PER_PHASE = 20


class Installation:
    def __init__(self, stack: ExitStack, old: str, new: str, scratch: Path) -> None:
        """Starts the old release's servers. The command line, the SDK and the followers are upgraded already."""
        self.stack, self.old, self.new, self.scratch = stack, old, new, scratch
        settings = {
            "CHARTER_DATABASE_URL": create_database(),
            "CHARTER_NATS_URL": os.environ["CHARTER_TEST_NATS_URL"],
            "CHARTER_BACKUPS": str(scratch / "backups"),
            "CHARTER_WRAPPING_KEY_FILE": create_wrapping_key(new, scratch),
        }
        self.servers = [Server(stack, scratch / name, settings) for name in ["first", "second"]]
        first, second = self.servers
        first.start(old)
        first.set_up(new)
        self.questions = json.loads(first.run(new, "demo", "--company", "-o", "json"))
        catalog = str(Path(__file__).with_name("catalog.yaml"))
        token = first.record(new, "application", "create", "wiki", "--folder", "wiki", "--catalog", catalog)["secret"]
        self.token = token
        with application.connect(first, token) as client:
            self.ids = application.create_users_and_documents(client)
            application.lengthen_history(client)
            self.version_before_load = client.version
        wait_for_tables(first, new, self.version_before_load)
        second.start(old)
        second.sign_in(new)
        user = self.ids[WATCHED.user]
        self.followers = [Follower(stack, new, first, user, "nats"), Follower(stack, new, second, user, "http")]
        self.load = Load(stack, self.servers, token)
        self.lists = Lists(stack, self.servers, first.record(new, "account", "token", "create", "lists")["secret"])

    def phase(self, name: str) -> None:
        """Waits until each server in service, and its follower, has made progress from now on."""
        load = self.load
        servers = [server for server in self.servers if server.in_service]
        followers = [follower for follower in self.followers if follower.server.in_service]
        acknowledged, checks = load.acknowledged.copy(), load.checks.copy()
        listed = self.lists.answered.copy()
        version = load.commands[-1].version if load.commands else self.version_before_load

        def counts(server: Server) -> dict[str, int]:
            return {
                "commands": load.acknowledged[server] - acknowledged[server],
                "checks": load.checks[server] - checks[server],
                "lists": self.lists.answered[server] - listed[server],
            }

        def has_progressed() -> bool:
            load.expect_running()
            self.lists.expect_running()
            have_served = all(min(counts(server).values()) >= COMMANDS_PER_PHASE for server in servers)
            return have_served and all(follower.has_allowed_and_denied_after(version) for follower in followers)

        wait_until(f"the load and the followers make progress in the phase `{name}`", has_progressed)
        for server in servers:
            self.ask_about_company(server)
            print(f"{name}: The {server.name} server answered {counts(server)}.")

    def ask_about_company(self, server: Server) -> None:
        expect(bool(self.questions), "The demo named no questions.")
        for question in self.questions:
            server.run(self.new, *shlex.split(question["command"])[1:], exits=[question["exit_code"]])

    def back_up(self) -> dict[str, Any]:
        return dict(self.servers[0].record(self.new, "system", "backup")["result"])

    def upgrade(self) -> None:
        first, second = self.servers
        first.run(self.new, "system", "migrate")
        first.run(self.new, "system", "migrate", "--check")
        first.stop()
        self.phase("down+old")
        first.start(self.new)
        print(f"Before the new server was ready, `/readyz` refused with {sorted(first.not_ready)}.")
        self.phase("new+old")
        self.lists.compare(second, first)
        store.expect_tables_of_both_releases(second, first, self.new)
        log_format.expect_access_taken_away(first, second, self.new, self.token)
        for server in self.servers:
            application.expect_rows_answered(server, self.token)
        application.expect_parent_alone_accepted(first, self.token)
        second.stop()
        self.phase("new+down")
        wait_for_tables(first, self.new, self.load.commands[-1].version)
        log_format.expect_new_format(first, second, self.old, self.new)
        second.start(self.new)
        self.phase("new+new")

    def finish(self) -> dict[int, Command]:
        """Ends the load, examines what it left, and stops the servers. Returns the commands by their offsets."""
        load, first = self.load, self.servers[0]
        load.stop()
        self.lists.stop()
        print(f"{self.lists.answered.total()} requests for lists and the history were answered, and none was refused.")
        print(f"In all, {len(load.commands)} commands were acknowledged, and {load.checks.total()} checks were right.")
        print(f"{load.unanswered.total()} requests got no answer: {dict(load.unanswered)}.")
        print(f"{load.settled.total()} commands with an unknown outcome were settled: {dict(load.settled)}.")
        print(f"{load.repetitions} acknowledged commands were sent again, and recognised.")

        head = first.record(self.new, "system", "verify")["head"]
        after = str(self.version_before_load)
        events = first.rows(self.new, "audit", "events", "ls", "--after", after, "--limit", str(head))
        commands = store.find_commands(events, load.commands, self.ids)
        expect(head >= max(commands), f"The log was verified only up to version {head}.")
        print(f"The log verifies up to version {head}, and has each of the {len(commands)} commands once.")
        for follower in self.followers:
            follower.finish(commands, head)
        for server in self.servers:
            wait_for_tables(server, self.new, head)
            self.ask_about_company(server)
        first.run(self.new, "system", "doctor")
        for server in self.servers:
            server.stop()
        return commands

    def restore(self, backup: dict[str, Any], commands: dict[int, Command]) -> None:
        # This server has no stream, because it must answer as at the backup, without the later revocations.
        settings = {
            "CHARTER_DATABASE_URL": create_database(),
            "CHARTER_BACKUPS": "none",
            "CHARTER_WRAPPING_KEY_FILE": self.servers[0].variables["CHARTER_WRAPPING_KEY_FILE"],
        }
        server = Server(self.stack, self.scratch / "restored", settings)
        server.run(self.new, "system", "restore", backup["file"], "--keys", backup["keys_file"], "--keep-passwords")
        server.start(self.new)
        server.sign_in(self.new)
        token = server.record(self.new, "account", "token", "create", "restored", "--for", "wiki")["secret"]
        version = backup["offset"]
        with application.connect(server, token) as client:
            application.expect_answers(client, shares_at(commands, version))
        wait_for_tables(server, self.new, server.record(self.new, "system", "verify")["head"])
        self.ask_about_company(server)
        server.stop()
        print(f"The restored server answered {len(SHARES)} checks as the model did at version {version}.")


def main(old: str, new: str, scratch: str) -> None:
    for number in [signal.SIGTERM, signal.SIGHUP]:
        signal.signal(number, signal.default_int_handler)
    print(f"The logs are in {scratch}, which is kept if the check fails.")
    with ExitStack() as stack:
        installation = Installation(stack, old, new, Path(scratch))
        installation.phase("old+old")
        acknowledged = installation.load.commands[-1].version
        backup = installation.back_up()
        expect(backup["offset"] >= acknowledged, f"The backup ends before the acknowledged version {acknowledged}.")
        installation.upgrade()
        commands = installation.finish()
        installation.restore(backup, commands)
    shutil.rmtree(scratch)
    print("The check has passed.")


if __name__ == "__main__":
    main(*sys.argv[1:])
