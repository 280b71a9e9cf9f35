"""The company's first day, on the old release."""

import customers
import directory
import reports
import staff
import tracker
from company import (
    APPLICATION,
    AUDITOR,
    DEPARTMENTS,
    DIRECTORY,
    ESCALATION_GROUPS,
    FOUNDER,
    HELP_DESK,
    SUCCESSOR,
    Company,
)
from model import ALL_PEOPLE, EDIT, READ, Grant, Object
from processes import PASSWORD

FIRST_EMPLOYEES = 9
FIRST_CUSTOMERS = 2
APPLICATION_ROLES = {
    "reader": [READ],
    "editor": [READ, EDIT, "docs.doc.create"],
    "admin": [
        "docs.*",
        *("core.grant.manage", "core.grant.read", "core.decision.read"),
        *("core.group.create", "core.group.manage", "core.group.read"),
    ],
}


def found(company: Company) -> None:
    appoint_administrators(company)
    connect_application(company)
    connect_directory(company)
    open_help_desk(company)
    for department in DEPARTMENTS:
        open_department(company, department)
    prepare_escalation(company)
    for _ in range(FIRST_EMPLOYEES):
        directory.hire(company)
        staff.write_document(company)
    for _ in range(FIRST_CUSTOMERS):
        customers.win_customer(company)
    for _ in range(tracker.TEAMS_MIN):
        tracker.open_or_close_team(company)
    company.stream.start(company.tokens[AUDITOR])
    company.index.start(company.tokens[APPLICATION])
    company.founded_at = company.model.now
    reports.keep_checkpoint(company)


def appoint_administrators(company: Company) -> None:
    company.passwords[FOUNDER] = PASSWORD
    company.add_user(FOUNDER, company.administer("GET user/me")["user"]["id"])
    invitation = company.administer("POST invitations", {"username": SUCCESSOR})
    company.add_user(SUCCESSOR, invitation["user"]["id"])
    company.passwords[SUCCESSOR] = "the first password of the second administrator"
    acceptance = {"secret": invitation["secret"], "password": company.passwords[SUCCESSOR]}
    company.api.send(None, "POST /api/v1/invitations/accept", acceptance)
    company.administer("POST grants", {"subject": f"user:{SUCCESSOR}", "role": "administrator", "scope": "global"})
    create_service(company, AUDITOR, "viewer")
    company.issue_token(SUCCESSOR, AUDITOR)
    with company.change() as model:
        model.active |= {FOUNDER, SUCCESSOR, AUDITOR}
        model.administrators |= {FOUNDER, SUCCESSOR}
        model.groups[ALL_PEOPLE] |= {FOUNDER, SUCCESSOR}


def create_service(company: Company, name: str, role: str) -> None:
    company.add_user(name, company.administer("POST users", {"username": name, "kind": "service"})["id"])
    company.administer("POST grants", {"subject": f"user:{name}", "role": role, "scope": "global"})


def connect_application(company: Company) -> None:
    body = {"name": APPLICATION, "folder": "docs", "catalog": customers.CATALOG, "acts_for": [ALL_PEOPLE]}
    created = company.administer("POST integrations", body)
    company.tokens[APPLICATION] = created["secret"]
    company.add_user(APPLICATION, created["integration"]["service"]["id"])
    company.note_id("folder:docs")
    with company.change() as model:
        model.active.add(APPLICATION)
        model.objects["folder:docs"] = Object(None)
    for slug, permissions in APPLICATION_ROLES.items():
        company.send(APPLICATION, "POST roles", {"slug": slug, "scope": "object", "permissions": permissions})
    company.create("folder:company", "folder:docs")
    for folder in ["folder:handbook", "folder:production", "folder:board"]:
        company.create(folder, "folder:company")
        company.create(company.new_name("doc:d"), folder)
    company.ids[ALL_PEOPLE] = company.administer(f"GET groups/{ALL_PEOPLE}")["id"]
    allow(company, ALL_PEOPLE, "reader", "folder:handbook")
    company.apply([{"object": {"type": "folder", "external_id": "board", "owner": FOUNDER, "inherits": False}}])
    with company.change() as model:
        model.objects["folder:board"] = Object("folder:company", owner=FOUNDER, inherits=False)


def connect_directory(company: Company) -> None:
    company.administer("POST roles", {"slug": DIRECTORY, "scope": "global", "permissions": directory.PERMISSIONS})
    create_service(company, DIRECTORY, DIRECTORY)
    company.issue_token(FOUNDER, DIRECTORY)
    with company.change() as model:
        model.active.add(DIRECTORY)
        model.privileged.add(DIRECTORY)


def open_help_desk(company: Company) -> None:
    company.administer("POST roles", {"slug": HELP_DESK, "scope": "global", "permissions": ["core.user.suspend"]})
    company.add_user(HELP_DESK, company.administer("POST users", {"username": HELP_DESK, "kind": "service"})["id"])
    with company.change() as model:
        model.active.add(HELP_DESK)


def open_department(company: Company, department: str) -> None:
    folder = f"folder:{department}"
    directory.create_group(company, department)
    company.create(folder, "folder:company")
    allow(company, department, "editor", folder)
    head = directory.create_employee(company, department)
    company.heads[department] = head
    company.administer(f"POST objects/folder/{company.ids[folder]}/transfer", {"owner": company.ids[head]})
    with company.change() as model:
        model.objects[folder].owner = head


def prepare_escalation(company: Company) -> None:
    for group in ESCALATION_GROUPS:
        directory.create_group(company, group)
    for head in company.heads.values():
        directory.join(company, head, "leads")
    # An application's own roles can't be used in escalations.
    company.administer("POST roles", {"slug": "responder", "scope": "object", "permissions": [READ, EDIT]})
    # An administrator makes these groups eligible, so the directory needs their permissions to add members.
    allow(company, DIRECTORY, "editor", "folder:production")
    eligibility = {
        "subject": f"group:{company.ids['on-call']}",
        "role": "responder",
        "scope": company.reference("folder:production"),
    }
    kinds: list[dict[str, object]] = [{"approvals": 1}, {"break_glass": True}]
    for rules in kinds:
        all_rules = {"approvers": company.ids["leads"], "max_seconds": staff.LONG_SECONDS, **rules}
        company.administer("POST eligibilities", {**eligibility, "rules": all_rules})


def allow(company: Company, subject: str, role: str, scope: str) -> None:
    kind = "group" if subject in company.model.groups else "user"
    named = f"{kind}:{company.ids[subject]}"
    company.administer("POST grants", {"subject": named, "role": f"docs.{role}", "scope": company.reference(scope)})
    with company.change() as model:
        model.grants.append(Grant(subject, role, scope))
