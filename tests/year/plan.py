"""The jobs of each month, in the order that a seed gives them."""

import random
from collections.abc import Callable
from dataclasses import dataclass

import administrator
import customers
import developer
import directory
import founder
import operations
import staff
import tracker
from company import Company

Job = Callable[[Company], None]

# This is how often each job is done in a month of the whole year. The short year does each job once a month.
EVERYDAY_JOBS: dict[Job, int] = {
    administrator.switch_help_desk: 1,
    directory.hire: 2,
    directory.move: 2,
    directory.rename: 2,
    directory.go_on_leave: 1,
    directory.return_from_leave: 1,
    directory.leave: 2,
    directory.rehire: 1,
    staff.write_document: 3,
    staff.move_document: 2,
    staff.replace_document: 1,
    staff.share: 4,
    staff.share_with_department: 2,
    staff.keep_out: 1,
    staff.request_access: 5,
    staff.escalate: 2,
    staff.end_escalation_early: 2,
    customers.win_or_lose_customer: 1,
    customers.invite_colleague: 2,
    customers.invite_guest: 3,
    customers.create_document: 3,
    customers.share_with_all_users: 1,
    customers.remove_member: 2,
    developer.crash_index: 1,
    tracker.open_or_close_team: 1,
    tracker.join_team: 3,
    tracker.write_issue: 2,
    tracker.change_member: 2,
    tracker.change_issue: 3,
    tracker.roll_back: 1,
}


@dataclass
class Month:
    jobs: list[Job]
    ends_quarter: bool


def plan_year(seed: int, is_short: bool, planted: Job | None) -> list[Month]:
    """The short year has one month in each quarter."""
    choices = random.Random(seed)
    months_per_quarter = 1 if is_short else 3
    months = []
    for number in range(1, 4 * months_per_quarter + 1):
        jobs = [job for job, count in EVERYDAY_JOBS.items() for _ in range(1 if is_short else count)]
        choices.shuffle(jobs)
        months.append(Month(jobs, ends_quarter=number % months_per_quarter == 0))

    # The old release holds the first review. The upgrade then takes half a month.
    upgrade = choices.randrange(months_per_quarter, 2 * months_per_quarter)
    jobs = months[upgrade].jobs
    start = choices.randrange(len(jobs) // 2)
    jobs.insert(start + len(jobs) // 2, operations.upgrade_second_server)
    jobs.insert(start, operations.upgrade_first_server)
    for job in [founder.leave, operations.rebuild_tables, operations.lose_database, developer.purge_stream]:
        jobs = choices.choice(months[upgrade + 1 :]).jobs
        jobs.insert(choices.randrange(len(jobs)), job)
    if planted is not None:
        months[upgrade].jobs.append(planted)
    return months
