"""Faults that the year must notice. Each is a job that does harm behind the model's back."""

import shutil
from collections.abc import Callable
from dataclasses import dataclass

import developer
import directory
import operations
import staff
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
    operations.crash_after_segment(company)
    shutil.rmtree(backups)
    outdated.rename(backups)
    operations.restore(company, "--nats-url", "none")


def skip_changes_in_index(company: Company) -> None:
    """The index stores a cursor without the changes before it."""
    developer.wait_for_index(company, staff.write_report(company))
    company.index.kill()
    staff.write_report(company)
    cursor = company.application(lambda client: next(client.feed(READ, type="doc", start="now")).cursor)
    company.index.execute("UPDATE position SET cursor = ?", cursor)
    company.index.start(company.tokens[APPLICATION])


FAULTS = {
    "leaver": Fault(let_leaver_back_in, Result.LEAVERS),
    "refusal": Fault(drop_new_employee_from_group, Result.EVERYDAY),
    "period": Fault(share_for_a_moment, Result.AUDITOR),
    "segment": Fault(restore_outdated_backups, Result.OPERATOR),
    "index": Fault(skip_changes_in_index, Result.CONSUMER),
}
