"""Plays a company's year, and judges it. README.md in this folder explains it."""

import argparse
import shutil
import signal
import tempfile
import time
from contextlib import ExitStack
from datetime import datetime
from pathlib import Path

import administrator
import auditor
import developer
import feeding
import founding
import operations
import reports
import reviews
import staff
from company import Company, Programs
from expectations import Failure, wait_until
from plan import Month, plan_year
from planted import FAULTS, Fault
from results import Wrong


def play(programs: Programs, seed: int, months: list[Month], folder: Path) -> None:
    began = time.monotonic()
    with ExitStack() as stack, (folder / "jobs.log").open("w", buffering=1) as diary:
        company = Company(stack, operations.start_servers(stack, folder, programs), programs, seed)
        founding.found(company)
        for number, month in enumerate(months, start=1):
            for job in month.jobs:
                place = f"{time.monotonic() - began:.1f} s, month {number}, version {company.api.version}"
                print(f"{place}: {job.__module__}.{job.__name__}", file=diary)
                job(company)
                administrator.check_what_changed(company)
            end_month(company, month)
            print(
                f"Month {number} ended at version {company.api.version}, after {time.monotonic() - began:.0f} seconds."
            )
        end_year(company)
        counts = {"jobs": sum(len(month.jobs) for month in months), "requests": company.api.requests, **company.counts}
        print(f"The year with the seed {seed} has passed in {time.monotonic() - began:.0f} seconds: {counts}")


def end_month(company: Company, month: Month) -> None:
    """Waits for the short grants to end, so that the next jobs are the same at every speed."""

    def time_of_decisions() -> datetime:
        answer = company.administer("POST check", {"permission": "core.user.read"})
        return datetime.fromisoformat(answer["at"])

    last_end = max([company.model.now, *(grant.until for grant in company.model.grants if grant.until)])
    wait_until("the month's short grants have ended", lambda: time_of_decisions() > last_end)
    report = staff.write_report(company)
    # The other server's clock may be a moment behind.
    while company.model.now <= last_end:
        report = staff.write_report(company)
    company.model.end_grants(lambda grant: grant.until is not None)
    administrator.check_everything(company)
    administrator.try_taken_secrets(company)
    developer.compare_index(company, report)
    if company.is_upgraded:
        developer.compare_subscriber(company, report)
        feeding.compare_answers(company)
    company.month_ends.append(company.model.now)
    if month.ends_quarter:
        reviews.review_access(company)


def end_year(company: Company) -> None:
    developer.compare_index(company, staff.write_report(company))
    developer.compare_stream(company)
    administrator.check_everything(company)
    operations.expect_nothing_lost(company)
    administrator.try_passwords(company)
    auditor.compare_periods(company)
    reports.compare_reports(company)
    reviews.verify_evidence(company)
    for server in company.servers:
        server.stop()


def play_with_fault(programs: Programs, seed: int, is_short: bool, fault: Fault, folder: Path) -> Wrong:
    """The year must fail after the fault, and in the result that the fault spoils."""
    is_planted = False

    def plant(company: Company) -> None:
        nonlocal is_planted
        is_planted = True
        fault.job(company)

    try:
        play(programs, seed, plan_year(seed, is_short, plant), folder)
    except Wrong as wrong:
        if is_planted and wrong.result == fault.spoils:
            return wrong
        raise
    raise Failure(f"The year has passed in spite of the planted fault `{fault.job.__name__}`.")


def run(programs: Programs, seed: int, is_short: bool, planted: str | None) -> None:
    folder = Path(tempfile.mkdtemp(prefix="charter-year-"))
    print(f"The year with the seed {seed} has its logs in {folder}, which is kept if it fails.")
    if planted is None:
        play(programs, seed, plan_year(seed, is_short, None), folder)
    else:
        wrong = play_with_fault(programs, seed, is_short, FAULTS[planted], folder)
        print(f"The year has noticed the planted fault `{planted}`. {wrong}")
    shutil.rmtree(folder)


def main() -> None:
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__)
    parser.add_argument("program", type=Path, help="the program `charter` to test")
    parser.add_argument("--old", type=Path, help="the previous release; without it, the upgrade is only a restart")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--short", action="store_true", help="play four short months")
    parser.add_argument("--plant", choices=[*FAULTS, "each"], help="pass only if the year notices this fault")
    arguments = parser.parse_args()
    old = arguments.old or arguments.program
    programs = Programs(str(old.resolve(strict=True)), str(arguments.program.resolve(strict=True)))
    for number in [signal.SIGTERM, signal.SIGHUP]:
        signal.signal(number, signal.default_int_handler)
    for planted in list(FAULTS) if arguments.plant == "each" else [arguments.plant]:
        run(programs, arguments.seed, arguments.short, planted)


if __name__ == "__main__":
    main()
