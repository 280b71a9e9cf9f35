"""The administrator's job and result: each check is answered as the model answers it, and leavers can't get in."""

from datetime import datetime

from company import HELP_DESK, Company
from model import EDIT, READ, Access
from results import Result, Wrong, require

CHECKS_PER_REQUEST = 100
USERS_PER_JOB = 3


def switch_help_desk(company: Company) -> None:
    """The help desk gets a privileged role, or loses it again."""
    subject = f"user:{HELP_DESK}"
    if HELP_DESK in company.model.privileged:
        (grant,) = company.administer(f"GET grants?subject={subject}")["items"]
        company.administer(f"DELETE grants/{grant['id']}")
    else:
        company.administer("POST grants", {"subject": subject, "role": HELP_DESK, "scope": "global"})
    with company.change() as model:
        model.privileged ^= {HELP_DESK}


def check_what_changed(company: Company) -> None:
    """Asks about some users whose access has just changed. A grant may end meanwhile, so each answer's time counts."""
    changed = sorted(it for it in company.history.changed if it.document in company.model.objects)
    company.history.changed.clear()
    users = sorted({access.user for access in changed} - company.erased, key=company.users.index)
    for user in users[-USERS_PER_JOB:]:
        accesses = [access for access in changed if access.user == user][:CHECKS_PER_REQUEST]
        answers = company.administer("POST check/batch", question(company, user, accesses))["results"]
        allowed = {at: company.model.accesses(datetime.fromisoformat(at)) for at in {it["at"] for it in answers}}
        for access, answer in zip(accesses, answers, strict=True):
            judge(company, access, answer["allowed"], allowed[answer["at"]])


def check_everything(company: Company) -> None:
    """Asks about every user and document, at a time when no grant is about to end."""
    allowed = company.model.accesses(company.model.now)
    documents = company.model.documents()
    for user in company.users:
        if user in company.erased:
            continue
        accesses = [Access(user, permission, document) for document in documents for permission in [READ, EDIT]]
        answers = company.administer("POST check/batch/short", question(company, user, accesses))["allowed"]
        for access, answer in zip(accesses, answers, strict=True):
            judge(company, access, answer, allowed)


def question(company: Company, user: str, accesses: list[Access]) -> dict[str, object]:
    """An administrator asks, because the application is told no for each user that it does not act for."""
    checks = [{"permission": access.permission, "object": access.document} for access in accesses]
    return {"user": company.ids[user], "checks": checks}


def judge(company: Company, access: Access, answer: bool, allowed: set[Access]) -> None:
    company.counts["checks"] += 1
    if answer != (access in allowed):
        result = Result.EVERYDAY if access.user in company.model.active else Result.LEAVERS
        raise Wrong(result, f"Charter answered {answer} for {access} at version {company.api.version}.")


def try_taken_secrets(company: Company) -> None:
    for description, secret in company.taken_secrets.items():
        status = company.api.attempt(secret, "GET /api/v1/user/me").status_code
        require(Result.LEAVERS, status == 401, f"A request with {description} got {status}.")


def try_passwords(company: Company) -> None:
    """A server limits failed sign-ins, so this is tried only once a year."""
    of_leavers = {user: password for user, password in company.passwords.items() if user not in company.model.active}
    for person, password in (of_leavers | company.taken_passwords).items():
        body = {"username": company.login_name(person), "password": password}
        status = company.api.attempt(None, "POST /api/v1/session", body).status_code
        require(Result.LEAVERS, status == 401, f"The sign-in of {person} got {status}.")
    for link in company.taken_links:
        body = {"secret": link, "password": "a password that a leaver has chosen"}
        status = company.api.attempt(None, "POST /api/v1/password/reset", body).status_code
        require(Result.LEAVERS, status == 401, f"A leaver's link got {status}.")
