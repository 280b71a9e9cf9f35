"""The operator's jobs: an upgrade, a rebuild and a restore. The steps follow the pages in docs/operate."""

import json
import os
import shutil
from contextlib import ExitStack
from pathlib import Path

import developer
import directory
import feeding
import staff
import tables
import verdict
from api import Json
from company import AUDITOR, TRACKER, Company, Programs
from expectations import wait_until
from processes import Server, create_database, create_wrapping_key, drop_database
from results import Result, require, require_same


def start_servers(stack: ExitStack, folder: Path, programs: Programs) -> list[Server]:
    settings = {
        "CHARTER_DATABASE_URL": create_database(),
        "CHARTER_NATS_URL": os.environ["CHARTER_TEST_NATS_URL"],
        "CHARTER_BACKUPS": str(folder / "backups"),
        "CHARTER_WRAPPING_KEY_FILE": create_wrapping_key(programs.new, folder),
        "CHARTER_BACKUP_EVERY": "1d",
    }
    servers = [Server(stack, folder / name, settings) for name in ["first", "second"]]
    servers[0].start(programs.old)
    servers[0].set_up(programs.new)
    servers[1].start(programs.old)
    return servers


def upgrade_first_server(company: Company) -> None:
    """The jobs after this job reach both releases. A restore will begin with the backup of the old release."""
    first = company.servers[0]
    wait_for_scheduled_backup(company)
    first.run(company.programs.new, "system", "backup")
    first.run(company.programs.new, "system", "migrate")
    replace_program(company, first)


def wait_for_scheduled_backup(company: Company) -> None:
    """The schedule takes the day's backup some seconds after the setup. Meanwhile, a further backup is refused."""

    def has_ended() -> bool:
        operations = company.administer("GET operations")["items"]
        return any(operation["kind"] == "backup" and operation["state"] == "done" for operation in operations)

    wait_until("the first scheduled backup has ended", has_ended)


def upgrade_second_server(company: Company) -> None:
    company.stream.kill()
    replace_program(company, company.servers[1])
    company.stream.start(company.tokens[AUDITOR])
    company.is_upgraded = True
    developer.subscribe(company)
    feeding.adopt_charter(company)


def replace_program(company: Company, server: Server) -> None:
    server.stop()
    server.start(company.programs.new)


def rebuild_tables(company: Company) -> None:
    """A rebuild fails if the new tables differ from the tables that were filled event by event."""
    wait_for_tables(company)
    projections = company.administer("GET projections")["items"]
    for projection in projections:
        operation = company.administer(f"POST projections/{projection['name']}/rebuild", {})["id"]
        staff.share(company)
        wait_for_operation(company, operation)


def wait_for_operation(company: Company, operation: str) -> None:
    def read() -> Json:
        return company.administer(f"GET operations/{operation}")

    wait_until("a rebuild ends", lambda: read()["state"] != "running")
    require(Result.OPERATOR, read()["state"] == "done", f"A rebuild did not succeed: {read()}")


def wait_for_tables(company: Company) -> None:
    server = company.servers[0]
    server.variables["CHARTER_TOKEN"] = company.secret_of(company.administrator)
    tables.wait_for_tables(server, company.programs.new, company.api.version)
    del server.variables["CHARTER_TOKEN"]


def lose_database(company: Company) -> None:
    """Only the backups and NATS survive. An escalation has just begun, so it is likely to end during the outage."""
    # The trial lacks the last segment but one, so that segment must end later than every whole backup.
    for _ in range(2):
        staff.write_report(company)
        wait_for_segment(company)
    staff.escalate(company)
    head = crash_after_segment(company)
    verdict.try_without_a_segment(company, head)
    restore(company, head)


def last_backed_up_offset(company: Company) -> int:
    rows = company.servers[0].rows(company.programs.new, "system", "backup", "ls")
    return max((int(row["last"]) for row in rows if row["kind"] == "segments"), default=0)


def wait_for_segment(company: Company) -> None:
    wait_until("a segment has the last change", lambda: last_backed_up_offset(company) >= company.api.version)


def crash_after_segment(company: Company) -> int:
    """Returns the offset of the last event."""
    # The index would exit at an outage before its first page, and it may just have been started.
    developer.wait_for_index(company, staff.write_report(company))
    while True:
        wait_for_segment(company)
        company.stream.kill()
        for server in company.servers:
            server.kill()
        # Housekeeping may have recorded an expiry since. Losing that event is no fault, but would fork the stream.
        head = company.servers[0].record(company.programs.new, "system", "verify")["head"]
        if head == last_backed_up_offset(company):
            return int(head)
        company.api.version = head
        start_again(company)


def start_again(company: Company) -> None:
    for server in company.servers:
        server.start(company.programs.new)
    company.stream.start(company.tokens[AUDITOR])


def restore(company: Company, head: int, *options: str) -> None:
    drop_database(company.servers[0].variables["CHARTER_DATABASE_URL"])
    database = create_database()
    for server in company.servers:
        shutil.rmtree(server.variables["CHARTER_DATA"])
        server.variables["CHARTER_DATABASE_URL"] = database
    restored = verdict.restore(company, "--take-over", "--keep-credentials", *options)
    expect_whole_log(company)
    verdict.expect_complete(restored, head)
    start_again(company)
    company.feeder.restart(company.tokens[TRACKER])
    company.sessions.clear()
    company.counts["restores"] += 1


def expect_whole_log(company: Company) -> None:
    """The store's log verifies, and begins with every event that a server has ever shown."""
    file = company.folder / company.new_name("export-")
    company.servers[0].run(company.programs.new, "system", "replay", "export", "--out", str(file))
    lines = [json.loads(line) for line in file.read_text().splitlines()]
    stored = [(line["offset"], line["hash"]) for line in lines if "offset" in line]
    seen = [(event["offset"], event["hash"]) for event in company.api.events]
    require_same(Result.OPERATOR, "the events of the log", seen, stored[: len(seen)])


def expect_nothing_lost(company: Company) -> None:
    company.api.copy_log(company.tokens[AUDITOR])
    expect_whole_log(company)
    # Names are not in the log, but encrypted with keys that are backed up separately.
    listed = directory.send(company, "GET Users?count=500")["Resources"]
    found = [(row["externalId"], row["userName"], row["displayName"]) for row in listed if "externalId" in row]
    known = [
        (user, it.login_name, it.display_name) for user, it in company.staff.items() if user not in company.deleted
    ]
    require_same(Result.OPERATOR, "the names of the staff", known, found)
    for person in company.passwords:
        if person in company.model.active:
            company.sessions.pop(person, None)
            company.secret_of(person)
    wait_for_tables(company)
    for server in company.servers:
        server.run(company.programs.new, "system", "doctor")
