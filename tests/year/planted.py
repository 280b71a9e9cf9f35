"""Faults that the year must notice. Each is a job that does harm behind the model's back."""

import shlex
import shutil
from collections.abc import Callable
from dataclasses import dataclass

import developer
import directory
import operations
import staff
import tracker
from company import APPLICATION, Company
from model import READ
from results import Result


@dataclass(frozen=True)
class Fault:
    job: Callable[[Company], None]
    spoils: Result


def let_leaver_back_in(company: Company) -> None:
    user = directory.choose_leaver(company)
    directory.suspend(company, user)
    directory.replace(company, user, {"active": True})


def drop_new_employee_from_group(company: Company) -> None:
    department = company.staff[company.employees()[0]].department
    company.create(company.new_name("doc:d"), f"folder:{department}")
    user = directory.create_employee(company, department)
    company.administer(f"DELETE groups/{company.ids[department]}/members/{company.ids[user]}")


def share_for_a_moment(company: Company) -> None:
    """No check can see this share, because it is gone before the next question."""
    document = company.model.documents("folder:board")[0]
    subject = f"user:{company.employees()[0]}"
    company.application(lambda client: client.share(document, subject, role="reader"))
    company.application(lambda client: client.unshare(document, subject, role="reader"))


def restore_outdated_backups(company: Company) -> None:
    """The backups are put back as they were before the last changes, and the restore does not ask NATS."""
    backups = company.folder / "backups"
    outdated = company.folder / "outdated-backups"
    operations.crash_after_segment(company)
    shutil.copytree(backups, outdated)
    operations.start_again(company)
    directory.rename(company)
    head = operations.crash_after_segment(company)
    shutil.rmtree(backups)
    outdated.rename(backups)
    operations.restore(company, head, "--nats-url", "none")


def skip_changes_in_index(company: Company) -> None:
    """The index stores a cursor without the changes before it."""
    developer.wait_for_index(company, staff.write_report(company))
    company.index.kill()
    staff.write_report(company)
    cursor = company.application(lambda client: next(client.feed(READ, type="doc", start="now")).cursor)
    company.index.execute("UPDATE position SET cursor = ?", cursor)
    company.index.start(company.tokens[APPLICATION])


def move_for_a_moment(company: Company) -> None:
    """No period changes, because the group has no grant. Only the report on movers shows the visit."""
    user = company.employees()[0]
    membership = f"groups/{company.ids['leads']}/members/{company.ids[user]}"
    company.administer(f"PUT {membership}")
    company.administer(f"DELETE {membership}")


def hide_exit_code_of_restores(company: Company) -> None:
    script = company.folder / "always-successful"
    script.write_text(f'#!/bin/sh\n{shlex.quote(company.programs.new)} "$@"\nexit 0\n')
    script.chmod(0o755)
    company.restorer = str(script)


def ignore_losses_in_subscriber(company: Company) -> None:
    company.subscriber.restart_with_change('.get("lost", [])', '.get("unknown", [])')
    developer.wait_for_subscriber(company, staff.write_report(company))
    directory.leave(company)


def remove_member_without_mark(company: Company) -> None:
    company.tracker.execute("DROP TRIGGER membership_deleted")
    company.tracker.execute("DROP TRIGGER share_deleted")
    company.tracker.execute("DELETE FROM memberships")
    tracker.commit(company)


FAULTS = {
    "leaver": Fault(let_leaver_back_in, Result.LEAVERS),
    "refusal": Fault(drop_new_employee_from_group, Result.EVERYDAY),
    "period": Fault(share_for_a_moment, Result.AUDITOR),
    "report": Fault(move_for_a_moment, Result.REPORTS),
    "verdict": Fault(hide_exit_code_of_restores, Result.VERDICT),
    "segment": Fault(restore_outdated_backups, Result.OPERATOR),
    "index": Fault(skip_changes_in_index, Result.CONSUMER),
    "losses": Fault(ignore_losses_in_subscriber, Result.SUBSCRIBER),
    "mark": Fault(remove_member_without_mark, Result.FEEDING),
}
