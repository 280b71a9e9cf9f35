"""The auditor's second result: the eight usual requests of docs/audit/investigating.md equal the model.

The auditor has only the role `viewer`, and reads each report as the file that the command line writes.
"""

import csv
import io
import json
from collections.abc import Hashable, Iterable
from datetime import datetime
from typing import NamedTuple

from company import AUDITOR, TRACKER, Company
from history import Period
from ledger import GroupChange, Membership, StatusChange
from model import EDIT, READ, ROLES, Access
from results import Result, require, require_same
from tracker_tables import READ_ISSUE, IssueReader

Row = dict[str, str]

SAMPLED_REQUESTS = 5
ENDS_OF_GRANTS = {"grant.expired", "grant.revoked", "grant.ended"}


class Stay(NamedTuple):
    """An unbroken time during which a user had what a report asks about."""

    user: str
    began: datetime
    ended: datetime | None


def compare_reports(company: Company) -> None:
    compare_access(company)
    compare_access_to_issues(company)
    compare_changes(company)
    compare_movements(company)
    compare_accounts(company)
    compare_privileged(company)
    compare_conflicts(company)
    compare_requests(company)


def run(company: Company, *arguments: str) -> str:
    server = company.servers[0]
    company.api.catch_up(server, company.tokens[AUDITOR])
    return server.run(company.programs.new, *arguments, token=company.tokens[AUDITOR])


def report(company: Company, *arguments: str) -> list[Row]:
    return list(csv.DictReader(io.StringIO(run(company, *arguments, "-o", "csv"), newline="")))


def compare(company: Company, what: str, expected: Iterable[Hashable], found: Iterable[Hashable]) -> None:
    rows = list(expected)
    require(Result.REPORTS, bool(rows), f"The year has nothing to compare in {what}.")
    require_same(Result.REPORTS, what, rows, found)
    company.counts["rows of reports"] += len(rows)


def time_in(cell: str) -> datetime | None:
    return datetime.fromisoformat(cell) if cell else None


def values_in(cell: str) -> list[str]:
    return cell.split(", ") if cell else []


def compare_access(company: Company) -> None:
    """Who could use a system, and who gave them that access?"""
    names = company.names()
    folder = company.reference("folder:company")
    rows = report(company, "who", "docs.doc.*", folder, "--contents", "--every-place", "--from", "90d")
    found = [
        Period(
            Access(names[row["user_id"]], permission, names[row["object_id"]]),
            datetime.fromisoformat(row["began"]),
            time_in(row["ended"]),
        )
        for row in rows
        if row["object"].startswith("doc:")
        for permission in values_in(row["permissions"])
    ]
    expected = [it for it in company.history.periods() if it.access.document in company.ledger.staff_documents]
    compare(company, "the report on access", expected, found)

    approvals = {(it.grant.request, it.grant.approver) for it in company.ledger.issues}
    for row in rows:
        requests = values_in(row["request_id"])
        approvers = {approver for request, approver in approvals if request in requests and approver}
        shown = {names[approver] for approver in values_in(row["approved_by_id"])}
        require(Result.REPORTS, shown == approvers, f"The approvers were {approvers}, but a period says {row}.")


def compare_access_to_issues(company: Company) -> None:
    """The model knows the tracker's access only after each transaction, so the periods are compared at those times."""
    rows = report(company, "who", READ_ISSUE, f"folder:{TRACKER}", "--contents", "--every-place", "--from", "90d")
    states = company.tracker.fed_states
    found = []
    for row in rows:
        application, _, user = row["username"].partition(":")
        if application != TRACKER or not user or not row["object"].startswith("issue:"):
            continue
        reader = IssueReader(user, row["object"])
        end = int(row["ended_version"] or states[-1].version + 1)
        versions = [state.version for state in states if int(row["began_version"]) <= state.version < end]
        require(Result.REPORTS, bool(versions), f"No transaction of the tracker gave this access: {row}")
        found += [(version, reader) for version in set(versions)]
    expected = {(state.version, reader) for state in states for reader in state.readers}
    compare(company, "the report on access to issues", expected, found)


def compare_changes(company: Company) -> None:
    """What changed, and who approved it? The model has no grants of owners, of applications or on the platform."""
    names = company.names()
    found = []
    for row in report(company, "audit", "--from", "90d"):
        if row["type"] != "grant.issued" or row["object_id"] not in names:
            continue
        denies = json.loads(row["after"])["effect"] == "deny"
        if denies or row["role"] in ROLES:
            subject = names[row["user_id"] or row["group_id"]]
            given = (subject, row["role"], names[row["object_id"]], denies)
            found.append((time_in(row["time"]), names[row["author_id"]], given, names.get(row["approved_by_id"])))
    expected = [
        (at, author, (grant.subject, "" if grant.denies else grant.role, grant.scope, grant.denies), grant.approver)
        for at, author, grant in company.ledger.issues
    ]
    compare(company, "the report on changes", expected, found)


def compare_movements(company: Company) -> None:
    """Who joined, moved or left? The report is compared for the staff and for the customers' users."""
    names = company.names()
    people = company.staff.keys() | company.customers_users
    statuses = set()
    groups = []
    for row in report(company, "audit", "--type", "movements", "--from", "90d"):
        user = names.get(row["user_id"], "")
        at = datetime.fromisoformat(row["time"])
        if user not in people:
            continue
        if row["movement"] == "leaver":
            statuses.add(StatusChange(datetime.fromisoformat(row["access_ended"]), user, is_active=False))
        elif row["movement"] == "joiner":
            statuses.add(StatusChange(at, user, is_active=True))
        if row["group_id"] in names and user in company.staff:
            is_added = row["type"] == "group.member_added"
            groups.append(
                GroupChange(at, Membership(user, names[row["group_id"]]), is_added, row["movement"] == "mover")
            )
    ledger = company.ledger
    compare(company, "the joiners and leavers", [it for it in ledger.status_changes if it.user in people], statuses)
    moves = [it for it in ledger.group_changes if company.is_staff_group(it.membership.group)]
    compare(company, "the movers", moves, groups)


def compare_accounts(company: Company) -> None:
    """Which accounts existed? The report is compared at the end of each month."""
    names = company.names()
    for month_end in company.month_ends:
        rows = report(company, "user", "ls", "--as-of", month_end.isoformat())
        rows = [row for row in rows if row["application"] != TRACKER]
        state = company.ledger.state_at(month_end)
        active = [names.get(row["id"], row["username"]) for row in rows if row["status"] == "active"]
        compare(company, f"the active accounts at {month_end}", state.active, active)
        found = [
            Membership(names[row["id"]], names[group])
            for row in rows
            for group in values_in(row["group_ids"])
            if company.is_staff_group(names.get(group, ""))
        ]
        expected = [it for it in state.memberships if company.is_staff_group(it.group)]
        compare(company, f"the groups of the accounts at {month_end}", expected, found)


def stays_in(users_at: list[tuple[datetime, frozenset[str]]]) -> list[Stay]:
    """Takes the users who had something after each change, in order. Two changes can have the same time."""
    stays = []
    since: dict[str, datetime] = {}
    for at, users in users_at:
        stays += [Stay(user, since.pop(user), at) for user in since.keys() - users]
        since |= dict.fromkeys(users - since.keys(), at)
    return stays + [Stay(user, began, None) for user, began in since.items()]


def stays_of(company: Company, rows: list[Row]) -> list[Stay]:
    """A period that began during the company's founding counts from the end of the founding."""
    names = company.names()
    start = company.founded_at
    return [
        Stay(names[row["user_id"]], max(datetime.fromisoformat(row["began"]), start), time_in(row["ended"]))
        for row in rows
    ]


def compare_privileged(company: Company) -> None:
    """Who was privileged, and is the history complete? The verified export must give the same report."""
    start = company.founded_at
    states = [(start, company.ledger.state_at(start).privileged)]
    states += [(state.at, state.privileged) for state in company.ledger.states if state.at > start]
    rows = report(company, "who", "privileged", "--from", start.isoformat())
    compare(company, "the report on privileged users", stays_in(states), stays_of(company, rows))

    file = company.folder / "log.ndjson"
    kept = ["--checkpoint", str(company.folder / "kept.checkpoint"), "--key", company.log_key]
    run(company, "audit", "log", "export", "--out", str(file), *kept)
    lines = [json.loads(line) for line in file.read_text().splitlines()]
    exported = [(line["offset"], line["hash"]) for line in lines if "offset" in line]
    seen = [(event["offset"], event["hash"]) for event in company.api.events]
    compare(company, "the verified export", seen, exported[: len(seen)])
    question = ["--file", str(file), "--permission", "privileged", "--from", start.isoformat()]
    rows = report(company, "system", "replay", "periods", *question)
    compare(company, "the report from the export", stays_in(states), stays_of(company, rows))


def keep_checkpoint(company: Company) -> None:
    company.log_key = company.send(AUDITOR, "GET log")["verifier_key"]
    server = company.servers[0]
    checkpoint = server.run(company.programs.new, "audit", "log", "checkpoint", token=company.tokens[AUDITOR])
    (company.folder / "kept.checkpoint").write_text(checkpoint)


def compare_conflicts(company: Company) -> None:
    """Who had two permissions at once? Neither folder is ever empty, so its documents show all access to it."""
    start = company.founded_at
    times = company.history.times_of_steps
    founding = max(step for step, time in enumerate(times) if time <= start)
    for folder in ["folder:handbook", "folder:production"]:
        documents = set(company.model.documents(folder))
        periods = [it for it in company.history.periods() if it.access.document in documents]
        changes = {step for it in periods for step in [it.first_step, it.ending_step] if step and step > founding}
        states = [
            (max(times[step], start), users_with(periods, READ, step) & users_with(periods, EDIT, step))
            for step in [founding, *sorted(changes)]
        ]
        question = [READ, company.reference(folder), "--with", EDIT, "--contents", "--from", start.isoformat()]
        rows = report(company, "who", *question)
        compare(company, f"the conflicts in {folder}", stays_in(states), stays_of(company, rows))


def users_with(periods: list[Period], permission: str, step: int) -> frozenset[str]:
    of_permission = [it for it in periods if it.access.permission == permission]
    return frozenset(it.access.user for it in of_permission if it.includes(step))


def compare_requests(company: Company) -> None:
    """What became of one request? Charter may not have recorded the expiries of the last month yet."""
    names = company.names()
    granted = [it for it in company.ledger.issues if it.grant.request and it.at < company.month_ends[-2]]
    for at, _, grant in company.choices.sample(granted, min(SAMPLED_REQUESTS, len(granted))):
        rows = report(company, "audit", "--search", str(grant.request))
        issued = [row for row in rows if row["type"] == "grant.issued"]
        has_ended = any(row["type"] in ENDS_OF_GRANTS for row in rows)
        found = [
            (time_in(it["time"]), names[it["user_id"]], names.get(it["approved_by_id"]), has_ended) for it in issued
        ]
        expected = [(at, grant.subject, grant.approver, grant not in company.model.grants)]
        compare(company, f"the request {grant.request}", expected, found)
