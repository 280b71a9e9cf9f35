"""The result of the tracker's developer: Charter gives exactly the access that the tracker's tables give."""

from operator import methodcaller

from company import TRACKER, Company
from expectations import wait_until
from results import Result, require_same
from tracker_tables import FILES, READ_ISSUE, FedState, IssueReader


def adopt_charter(company: Company) -> None:
    """The steps follow docs/integrate/sync.md. The marks from before the first load are still in the table."""
    server = company.servers[0]
    create = ["application", "create", TRACKER, "--folder", TRACKER, "--catalog", str(FILES / "catalog.yaml")]
    token = company.secret_of(company.administrator)
    company.api.catch_up(server, token)
    created = server.record(company.programs.new, *create, token=token)
    company.tokens[TRACKER] = created["secret"]
    company.api.catch_up(server, token)
    company.add_user(TRACKER, created["integration"]["service"]["id"])
    with company.change() as model:
        model.active.add(TRACKER)
    company.feeder.start(company.tokens[TRACKER])
    follow_transaction(company)


def follow_transaction(company: Company) -> None:
    """Waits until Charter has the last transaction, and compares all answers."""
    tables = company.tracker

    def has_no_marks() -> bool:
        company.feeder.expect_running()
        return not tables.column("SELECT changed FROM charter_marks")

    wait_until("the marks of the tracker are processed", has_no_marks)
    company.api.catch_up(company.servers[0], company.tokens[TRACKER])
    tables.fed_states.append(FedState(company.api.version, tables.readers()))
    tables.fed_users.update(tables.column("SELECT name FROM users"))
    tables.fed_issues.update(tables.column("SELECT 'issue:' || name FROM issues"))
    compare_answers(company)


def compare_answers(company: Company) -> None:
    """Also asks about the users and issues that the tables no longer have."""
    issues = sorted(company.tracker.fed_issues)
    checks = [(READ_ISSUE, issue) for issue in issues]
    found = []
    for user in sorted(company.tracker.fed_users):
        answers = company.api.with_sdk(company.tokens[TRACKER], methodcaller("can_each", user, checks))
        found += [IssueReader(user, issue) for issue, is_allowed in zip(issues, answers, strict=True) if is_allowed]
        company.counts["checks of the tracker"] += len(answers)
    require_same(Result.FEEDING, "the readers of issues", company.tracker.readers(), found)
