"""The jobs of the customers of an application that writes to Charter directly."""

from datetime import timedelta
from typing import Any

from charter_sdk import Change

from company import APPLICATION, Company
from model import ALL_USERS, EDIT, READ, Grant, Object
from staff import SHORT_SECONDS

CUSTOMERS_MIN = 2
CATALOG: dict[str, Any] = {
    "namespace": "docs",
    "permissions": [
        {"key": READ, "description": "Read a document", "object_types": ["doc"]},
        {"key": EDIT, "description": "Change or delete a document", "object_types": ["doc"]},
        {"key": "docs.doc.create", "description": "Create a document", "object_types": ["folder"]},
        {"key": "docs.project.read", "object_types": ["project"]},
        {"key": "docs.project.manage", "object_types": ["project"]},
        {"key": "docs.project.create", "object_types": ["folder"]},
    ],
    "object_types": [
        {"name": "doc", "read": READ, "create": "docs.doc.create", "manage": EDIT},
        {
            "name": "project",
            "container": True,
            "read": "docs.project.read",
            "create": "docs.project.create",
            "manage": "docs.project.manage",
        },
    ],
}


def sign_up(company: Company) -> str:
    user = company.new_name("u")
    company.add_user(user, company.apply([{"user": {"external_id": user}}])[0])
    company.customers_users.add(user)
    with company.change() as model:
        model.active.add(user)
        model.groups[ALL_USERS].add(user)
    return user


def choose_customer(company: Company) -> str:
    return company.choices.choice(list(company.customers))


def win_customer(company: Company) -> None:
    customer = company.new_name("c")
    home = f"folder:{customer}"
    members = f"{customer}/members"
    team = f"{customer}/team"
    administrator = sign_up(company)
    company.application(
        lambda client: client.create_customer(customer, "folder:docs", administrator=administrator, role="admin")
    )
    company.customers[customer] = administrator
    company.note_id(home)
    with company.change() as model:
        model.objects[home] = Object("folder:docs", only_for=members)
        model.groups[members] = {administrator}
        model.grants.append(Grant(administrator, "admin", home))
    (company.ids[team],) = company.apply([{"group": {"slug": team, "members": [administrator]}}], administrator)
    company.application(lambda client: client.share(home, f"group:{team}", role="editor"), administrator)
    with company.change() as model:
        model.groups[team] = {administrator}
        model.grants.append(Grant(team, "editor", home))
    company.create(company.new_name("doc:d"), home, administrator)


def add_member(company: Company, customer: str, user: str) -> None:
    administrator = company.customers[customer]
    item: Change = {"member": {"customer": f"folder:{customer}", "user": user}}
    company.application(
        lambda client: client.apply_guarded("core.grant.manage", f"folder:{customer}", [item]), administrator
    )
    with company.change() as model:
        model.groups[f"{customer}/members"].add(user)


def add_colleague(company: Company, customer: str) -> str:
    user = sign_up(company)
    add_member(company, customer, user)
    company.apply([{"member": {"group": f"{customer}/team", "user": user}}], company.customers[customer])
    with company.change() as model:
        model.groups[f"{customer}/team"].add(user)
    return user


def invite_colleague(company: Company) -> None:
    add_colleague(company, choose_customer(company))


def invite_guest(company: Company) -> None:
    """The guest gets a document, or asks to read it for seconds. They are another customer's user, or a past member."""
    customer = choose_customer(company)
    outsiders = sorted(company.model.groups[ALL_USERS] - company.model.groups[f"{customer}/members"])
    guest = company.choices.choice(outsiders) if outsiders else sign_up(company)
    add_member(company, customer, guest)
    document = company.choices.choice(company.model.documents(f"folder:{customer}"))
    administrator = company.customers[customer]
    if company.choices.random() < 0.5:
        company.application(lambda client: client.share(document, f"user:{guest}", role="reader"), administrator)
        with company.change() as model:
            model.grants.append(Grant(guest, "reader", document))
        return
    seconds = company.choices.choice(SHORT_SECONDS)
    request = company.application(lambda client: client.request_access(document, role="reader", seconds=seconds), guest)
    company.application(lambda client: client.grant_request(request.id), administrator)
    with company.change() as model:
        until = model.now + timedelta(seconds=seconds)
        model.grants.append(Grant(guest, "reader", document, until=until, request=request.id, approver=administrator))


def create_document(company: Company) -> None:
    """The author becomes the owner, or only gets a role."""
    customer = choose_customer(company)
    home = f"folder:{customer}"
    model = company.model
    author = company.choices.choice(sorted(model.groups[f"{customer}/team"]))
    parent = company.choices.choice([name for name in model.objects if name[:4] != "doc:" and home in model.path(name)])
    document = company.new_name("doc:d")
    if company.choices.random() < 0.5:
        company.create(document, parent, author)
        return
    company.application(lambda client: client.create(document, parent, role="editor"), author)
    company.note_id(document)
    with company.change():
        model.objects[document] = Object(parent)
        model.grants.append(Grant(author, "editor", document))


def share_with_all_users(company: Company) -> None:
    """A whole project is shared, and the ceiling must keep the users of other customers out."""
    customer = choose_customer(company)
    administrator = company.customers[customer]
    shared = company.new_name("project:p")
    company.create(shared, f"folder:{customer}", administrator)
    company.create(company.new_name("doc:d"), shared, administrator)
    company.application(lambda client: client.share(shared, f"group:{ALL_USERS}", role="reader"), administrator)
    company.ids[ALL_USERS] = company.send(APPLICATION, f"GET groups/{ALL_USERS}")["id"]
    with company.change() as model:
        model.grants.append(Grant(ALL_USERS, "reader", shared))


def remove_member(company: Company) -> None:
    """A member leaves a customer. If they belong to no other customer, they may also ask to be erased."""
    customer = choose_customer(company)
    heir = company.customers[customer]
    others = sorted(company.model.groups[f"{customer}/members"] - {heir})
    user = company.choices.choice(others) if others else add_colleague(company, customer)
    company.application(lambda client: client.remove_member(customer, user, heir=heir), heir)
    with company.change() as model:
        model.remove_from(f"folder:{customer}", user, heir)
        for group in ["members", "team"]:
            model.groups[f"{customer}/{group}"].discard(user)
    has_no_customer = all(user not in model.groups[f"{other}/members"] for other in company.customers)
    if has_no_customer and company.choices.random() < 0.5:
        company.application(lambda client: client.delete_user(user))
        company.erased.add(user)
        with company.change():
            model.offboard(user, heir)


def win_or_lose_customer(company: Company) -> None:
    """The SDK's call sends a single command for a customer of this size."""
    if len(company.customers) <= CUSTOMERS_MIN:
        win_customer(company)
        return
    customer = choose_customer(company)
    company.application(lambda client: client.remove_customer(customer))
    del company.customers[customer]
    with company.change() as model:
        model.delete(f"folder:{customer}")
