"""The jobs of employees: they write and share documents, ask for access, and escalate."""

from dataclasses import dataclass, replace
from datetime import timedelta

import directory
from company import DEPARTMENTS, Company
from model import ROLES, Grant

# A grant of this length ends by a job, and never by time.
LONG_SECONDS = 8 * 3600
SHORT_SECONDS = [1, 2, 3, 5]
EMERGENCY = "The service is down, and no lead answers the phone."


@dataclass(frozen=True)
class Pair:
    """A document, a user who decides about it, and a colleague who has no grant of their own on it."""

    document: str
    owner: str
    colleague: str


def documents_of_departments(company: Company) -> list[str]:
    return [name for department in DEPARTMENTS for name in company.model.documents(f"folder:{department}")]


def head_above(company: Company, document: str) -> str:
    folder = company.model.objects[document].parent or ""
    return company.heads[folder.removeprefix("folder:")]


def owner_of(company: Company, document: str) -> str:
    """The head of the department stands in for an owner who is away."""
    owner = company.model.objects[document].owner
    return owner if owner is not None and owner in company.model.active else head_above(company, document)


def choose_pair(company: Company) -> Pair:
    model = company.model
    pairs = [
        Pair(document, owner_of(company, document), colleague)
        for document in documents_of_departments(company)
        for colleague in company.employees()
        if colleague != model.objects[document].owner and not model.has_grant(colleague, document)
    ]
    return company.choices.choice(pairs)


def write_document(company: Company) -> None:
    author = company.choices.choice(company.employees())
    company.create(company.new_name("doc:d"), f"folder:{company.staff[author].department}", author)


def move_document(company: Company) -> None:
    document = company.choices.choice(documents_of_departments(company))
    folders = [f"folder:{department}" for department in DEPARTMENTS]
    folder = company.choices.choice([name for name in folders if name != company.model.objects[document].parent])
    company.application(lambda client: client.move(document, folder))
    with company.change() as model:
        model.objects[document].parent = folder


def replace_document(company: Company) -> None:
    document = company.choices.choice(documents_of_departments(company))
    company.application(lambda client: client.delete(document), owner_of(company, document))
    with company.change() as model:
        model.delete(document)
    write_document(company)


def share(company: Company) -> None:
    pair = choose_pair(company)
    role = company.choices.choice(["reader", "editor"])
    company.application(lambda client: client.share(pair.document, f"user:{pair.colleague}", role=role), pair.owner)
    with company.change() as model:
        model.grants.append(Grant(pair.colleague, role, pair.document))


def share_with_department(company: Company) -> None:
    """The directory must still be able to fill the department's group."""
    document = company.choices.choice(documents_of_departments(company))
    department = company.choices.choice(DEPARTMENTS)
    if company.model.has_grant(department, document):
        return
    role = company.choices.choice(["reader", "editor"])
    shared = {"subject": f"group:{company.ids[department]}", "role": f"docs.{role}"}
    company.send(owner_of(company, document), "POST grants", {**shared, "scope": company.reference(document)})
    with company.change() as model:
        model.grants.append(Grant(department, role, document))


def keep_out(company: Company) -> None:
    pair = choose_pair(company)
    denied = {
        "subject": f"user:{company.ids[pair.colleague]}",
        "effect": "deny",
        "permissions": sorted(ROLES["editor"]),
    }
    company.send(pair.owner, "POST grants", {**denied, "scope": company.reference(pair.document)})
    with company.change() as model:
        model.grants.append(Grant(pair.colleague, "editor", pair.document, denies=True))


def request_access(company: Company) -> None:
    """A colleague asks in the application. The owner declines, or approves for some seconds or for good."""
    pair = choose_pair(company)
    # A colleague who can't see a document learns of no refusal, so their earlier request would still be waiting.
    while pair.document in company.declined.get(pair.colleague, set()):
        pair = choose_pair(company)
    role = company.choices.choice(["reader", "editor"])
    seconds = company.choices.choice([None, *SHORT_SECONDS])
    asked_seconds = None if seconds is None else LONG_SECONDS
    request = company.application(
        lambda client: client.request_access(pair.document, role=role, seconds=asked_seconds), pair.colleague
    )
    if company.choices.random() < 0.2:
        company.send(pair.owner, f"POST access-requests/{request.id}/decline", {"reason": "Not needed for this work"})
        company.declined.setdefault(pair.colleague, set()).add(pair.document)
        return
    company.send(pair.owner, f"POST access-requests/{request.id}/grant", {"seconds": seconds})
    with company.change() as model:
        until = None if seconds is None else model.now + timedelta(seconds=seconds)
        model.grants.append(
            Grant(pair.colleague, role, pair.document, until=until, request=request.id, approver=pair.owner)
        )


def take_role(company: Company, seconds: int) -> tuple[str, str]:
    """Returns the employee on call, and the id of their escalation."""
    while not (
        free := [user for user in company.employees() if not company.model.has_grant(user, "folder:production")]
    ):
        directory.hire(company)
    user = company.choices.choice(free)
    if user not in company.model.groups["on-call"]:
        directory.join(company, user, "on-call")
    breaks_glass = company.choices.random() < 0.3
    target = {"role": "responder", "scope": company.reference("folder:production")}
    body = {**target, "seconds": seconds, "reason": EMERGENCY, "break_glass": breaks_glass}
    escalation = company.send(user, "POST escalations", body)["id"]
    approver = None if breaks_glass else company.choices.choice(list(company.heads.values()))
    if approver is not None:
        company.send(approver, f"POST escalations/{escalation}/approve", {})
    with company.change() as model:
        until = model.now + timedelta(seconds=seconds)
        grant = Grant(user, "responder", "folder:production", until=until, is_escalation=True)
        model.grants.append(replace(grant, request=escalation, approver=approver))
    return user, escalation


def escalate(company: Company) -> None:
    take_role(company, company.choices.choice(SHORT_SECONDS))


def end_escalation_early(company: Company) -> None:
    """The employee gives the role back, is taken off call, or is away for a moment. The role must not return."""
    user, escalation = take_role(company, LONG_SECONDS)
    match company.choices.choice(["gives it back", "off call", "away"]):
        case "gives it back":
            company.send(user, f"POST escalations/{escalation}/revoke", {})
            with company.change() as model:
                model.end_escalations(user)
        case "off call":
            directory.leave_group(company, user, "on-call")
        case _:
            directory.suspend(company, user)
            del company.sessions[user]
            directory.reactivate(company, user)


def write_report(company: Company) -> str:
    """Returns a new document that all people may read."""
    report = company.new_name("doc:d")
    company.create(report, "folder:handbook")
    return report
