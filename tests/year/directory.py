"""The jobs of the directory, which speaks SCIM: people join, move, are renamed, go on leave, and leave."""

from api import Json
from company import DEPARTMENTS, DIRECTORY, Company, Employee
from model import ALL_PEOPLE
from results import Result, require

EMPLOYEES_MIN = 6
GIVEN_NAMES = ["Noor", "Jörg", "Иван", "Mei", "Olga", "Omar", "Zoë", "Kofi"]
PERMISSIONS = [
    *(f"core.user.{verb}" for verb in ["read", "create", "edit", "suspend", "delete", "recover"]),
    *(f"core.group.{verb}" for verb in ["read", "create", "edit", "manage", "delete"]),
]
SCHEMAS = "urn:ietf:params:scim:schemas:core:2.0"


def send(company: Company, request: str, body: object = None) -> Json:
    return company.api.send(company.tokens[DIRECTORY], request.replace(" ", " /scim/v2/"), body)


def patch(company: Company, resource: str, operation: Json) -> Json:
    body = {"schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [operation]}
    return send(company, f"PATCH {resource}", body)


def replace(company: Company, user: str, attributes: Json) -> Json:
    return patch(company, f"Users/{company.ids[user]}", {"op": "replace", "value": attributes})


def create_group(company: Company, group: str) -> None:
    company.ids[group] = send(company, "POST Groups", {"schemas": [f"{SCHEMAS}:Group"], "displayName": group})["id"]
    with company.change() as model:
        model.groups[group] = set()


def join(company: Company, user: str, group: str) -> None:
    operation = {"op": "add", "path": "members", "value": [{"value": company.ids[user]}]}
    patch(company, f"Groups/{company.ids[group]}", operation)
    with company.change() as model:
        model.groups[group].add(user)


def leave_group(company: Company, user: str, group: str) -> None:
    patch(company, f"Groups/{company.ids[group]}", {"op": "remove", "path": f'members[value eq "{company.ids[user]}"]'})
    with company.change() as model:
        model.groups[group].remove(user)
        if group == "on-call":
            model.end_escalations(user)


def new_names(company: Company, department: str) -> Employee:
    surname = company.new_name("person")
    return Employee(f"{surname}@example.org", f"{company.choices.choice(GIVEN_NAMES)} {surname}", department)


def post_user(company: Company, user: str) -> str:
    employee = company.staff[user]
    names = {"userName": employee.login_name, "displayName": employee.display_name, "externalId": user}
    return str(send(company, "POST Users", {"schemas": [f"{SCHEMAS}:User"], **names})["id"])


def create_employee(company: Company, department: str) -> str:
    user = company.new_name("e")
    company.staff[user] = new_names(company, department)
    company.add_user(user, post_user(company, user))
    with company.change() as model:
        model.active.add(user)
        model.groups[ALL_PEOPLE].add(user)
    choose_password(company, user)
    join(company, user, department)
    return user


def choose_password(company: Company, user: str) -> None:
    """The company has no identity provider, so an administrator passes on a link."""
    link = company.administer(f"POST users/{company.ids[user]}/reset-link")
    company.passwords[user] = company.new_name("a sentence that is easy to remember, number ")
    company.api.send(
        None, "POST /api/v1/password/reset", {"secret": link["secret"], "password": company.passwords[user]}
    )
    company.sessions.pop(user, None)


def hire(company: Company) -> None:
    create_employee(company, company.choices.choice(DEPARTMENTS))


def move(company: Company) -> None:
    user = company.choices.choice(company.employees())
    employee = company.staff[user]
    leave_group(company, user, employee.department)
    employee.department = company.choices.choice([name for name in DEPARTMENTS if name != employee.department])
    join(company, user, employee.department)


def rename(company: Company) -> None:
    user = company.choices.choice(company.employees())
    employee = company.staff[user]
    names = new_names(company, employee.department)
    employee.display_name = names.display_name
    employee.login_name = names.login_name
    replace(company, user, {"userName": employee.login_name, "displayName": employee.display_name})


def suspend(company: Company, user: str) -> None:
    replace(company, user, {"active": False})
    with company.change() as model:
        model.suspend(user)


def choose_leaver(company: Company) -> str:
    """The leaver has a session, which must end with their access."""
    while len(company.employees()) <= EMPLOYEES_MIN:
        hire(company)
    user = company.choices.choice(company.employees())
    company.taken_secrets[company.new_name(f"the session of {user}, number ")] = company.secret_of(user)
    del company.sessions[user]
    return user


def go_on_leave(company: Company) -> None:
    user = choose_leaver(company)
    suspend(company, user)
    company.on_leave.append(user)


def return_from_leave(company: Company) -> None:
    if not company.on_leave:
        go_on_leave(company)
    reactivate(company, company.on_leave.pop(0))


def reactivate(company: Company, user: str) -> None:
    replace(company, user, {"active": True})
    welcome_back(company, user)


def leave(company: Company) -> None:
    """Some directories only suspend a leaver, and others delete them. An owner must be offboarded before that."""
    user = choose_leaver(company)
    board_paper = company.model.documents("folder:board")[0]
    request = company.application(lambda client: client.request_access(board_paper, role="reader"), user)
    if company.choices.random() < 0.3:
        suspend(company, user)
    elif any(owned.owner == user for owned in company.model.objects.values()):
        offboard(company, user)
        delete(company, user)
    else:
        delete(company, user)
        company.may_return.append(user)
    approval = f"POST /api/v1/access-requests/{request.id}/grant"
    status = company.api.attempt(company.secret_of(company.administrator), approval, {}).status_code
    require(Result.LEAVERS, status == 409, f"The late approval of a request by the leaver {user} got {status}.")


def delete(company: Company, user: str) -> None:
    send(company, f"DELETE Users/{company.ids[user]}")
    with company.change() as model:
        model.suspend(user)
    company.deleted.add(user)


def offboard(company: Company, user: str) -> None:
    stop_owner(company, user)
    successor = company.heads[company.staff[user].department]
    company.administer(f"POST users/{company.ids[user]}/offboard", {"successor": company.ids[successor]})
    with company.change() as model:
        model.offboard(user, successor)
    # An outdated copy of the directory can't bring the leaver back.
    require(Result.LEAVERS, not replace(company, user, {"active": True})["active"], f"{user} is active again.")


def rehire(company: Company) -> None:
    """The administrator restores the account of a deleted employee, who returns with their groups and grants."""
    if not company.may_return:
        hire(company)
        return
    user = company.may_return.pop(0)
    company.administer(f"POST users/{company.ids[user]}/restore")
    company.deleted.remove(user)
    welcome_back(company, user)


def welcome_back(company: Company, user: str) -> None:
    with company.change() as model:
        model.active.add(user)
    # The account was handed over while its user was away.
    if user not in company.passwords:
        choose_password(company, user)


def stop_owner(company: Company, user: str) -> None:
    """The refused deletion of an owner still suspends them."""
    response = company.api.attempt(company.tokens[DIRECTORY], f"DELETE /scim/v2/Users/{company.ids[user]}")
    require(
        Result.LEAVERS, response.status_code == 409, f"The deletion of the owner {user} got {response.status_code}."
    )
    with company.change() as model:
        model.suspend(user)
