"""Reads the bodies of responses. Whatever is not as the API describes it is `bad_response`, and never an answer."""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Generic, TypeVar, cast, get_args

from .access_requests import (
    AccessRequest,
    ObjectRef,
    RequestAnswer,
    RequestedPermission,
    RequestState,
    RoleRef,
    UserRef,
)
from .errors import CharterError, Conflict, Denied, Invalid, NotFound, Unauthenticated, Unavailable
from .filter import Filter
from .items import ChangeResult

T = TypeVar("T")

ERROR_BY_STATUS: dict[int, type[CharterError]] = {
    401: Unauthenticated,
    403: Denied,
    404: NotFound,
    408: Unavailable,
    409: Conflict,
    412: Conflict,
    429: Unavailable,
}

# What a reader gets as the body of a 204. None stands for a body that is no JSON.
NO_CONTENT = object()


@dataclass(frozen=True)
class Page(Generic[T]):
    items: list[T]
    next: str | None


def bad_response(detail: str) -> Unavailable:
    return Unavailable("bad_response", detail)


def optional(body: object, name: str, kind: type[T]) -> T | None:
    if not isinstance(body, dict):
        raise bad_response("the response is not a JSON object")
    value = body.get(name)
    if value is None or type(value) is kind:
        return value
    raise bad_response(f"`{name}` of the response has the wrong type")


def member(body: object, name: str, kind: type[T]) -> T:
    value = optional(body, name, kind)
    if value is None:
        raise bad_response(f"the response lacks `{name}`")
    return value


def list_of(body: object, name: str, kind: type[T], *, may_be_absent: bool = False) -> list[T]:
    values = (optional(body, name, list) or []) if may_be_absent else member(body, name, list)
    if any(type(value) is not kind for value in values):
        raise bad_response(f"an item of `{name}` of the response has the wrong type")
    return values


def one_for_each(body: object, name: str, kind: type[T], count: int) -> list[T]:
    values = list_of(body, name, kind)
    if len(values) != count:
        raise bad_response(f"the response has {len(values)} answers in place of {count}")
    return values


def time(body: object, name: str) -> datetime:
    try:
        return datetime.fromisoformat(member(body, name, str))
    except ValueError:
        raise bad_response(f"`{name}` of the response is no time") from None


def optional_time(body: object, name: str) -> datetime | None:
    return None if optional(body, name, str) is None else time(body, name)


def optional_part(body: object, name: str, read: Callable[[object], T]) -> T | None:
    part = optional(body, name, dict)
    return None if part is None else read(part)


def problem(status: int, body: object) -> CharterError:
    if status < 400 or not isinstance(body, dict) or "code" not in body:
        return bad_response(f"the response has the status {status}, and is not Charter's")
    kind = ERROR_BY_STATUS.get(status, Invalid if status < 500 else Unavailable)
    code = member(body, "code", str)
    # The token has not ended, but this step needs a person.
    if kind is Unauthenticated and code == "insufficient_user_authentication":
        kind = Denied
    return kind(
        code,
        optional(body, "detail", str) or "",
        field=optional(body, "field", str),
        resource=optional(body, "resource", str),
        missing=list_of(body, "missing", str, may_be_absent=True),
    )


def resource(body: object) -> None:
    member(body, "id", str)


def document(body: object, name: str, kind: type) -> dict[str, Any]:
    """Returns the response as it is, if it has the member that makes it an answer."""
    member(body, name, kind)
    return cast(dict[str, Any], body)


def filter(body: object, object_type: str, parent_types: frozenset[str] | None) -> Filter:
    containers = optional(body, "container_parents", dict) or {}
    return Filter(
        all=member(body, "all", bool),
        top=member(body, "top", bool),
        parents=frozenset(list_of(body, "parents", str)),
        allow=frozenset(list_of(body, "allow", str)),
        deny=frozenset(list_of(body, "deny", str)),
        complete=member(body, "complete", bool),
        policy_version=member(body, "policy_version", int),
        valid_until=optional_time(body, "valid_until"),
        container_parents={name: frozenset(list_of(containers, name, str)) for name in containers},
        application_folder=optional(body, "application_folder", str),
        type=object_type,
        parent_types=parent_types,
    )


def change_results(body: object, count: int) -> list[ChangeResult]:
    return [
        ChangeResult(
            outcome=member(row, "outcome", str),
            id=optional(row, "id", str),
            changed=list_of(row, "changed", str, may_be_absent=True),
            unfinished=optional(row, "unfinished", bool) or False,
            active=optional(row, "active", bool),
            left_behind=optional(row, "left_behind", dict),
        )
        for row in one_for_each(body, "results", dict, count)
    ]


def page(body: object, read_row: Callable[[dict[str, Any]], T]) -> Page[T]:
    return Page(items=[read_row(row) for row in list_of(body, "items", dict)], next=optional(body, "next", str))


def user_ref(body: object) -> UserRef:
    return UserRef(
        id=member(body, "id", str),
        external_id=optional(body, "external_id", str),
        username=optional(body, "username", str),
        display_name=optional(body, "display_name", str),
    )


def object_ref(body: object) -> ObjectRef:
    return ObjectRef(
        id=member(body, "id", str),
        type=member(body, "type", str),
        external_id=member(body, "external_id", str),
        name=member(body, "name", str),
    )


def role_ref(body: object) -> RoleRef:
    return RoleRef(id=member(body, "id", str), slug=member(body, "slug", str), name=member(body, "name", str))


def requested_permission(body: object) -> RequestedPermission:
    return RequestedPermission(key=member(body, "key", str), description=member(body, "description", str))


def request_answer(body: object) -> RequestAnswer:
    return RequestAnswer(
        by=user_ref(member(body, "by", dict)),
        at=time(body, "at"),
        reason=member(body, "reason", str),
        grant=optional(body, "grant", str),
        grant_active=optional(body, "grant_active", bool) or False,
        expires_at=optional_time(body, "expires_at"),
    )


def access_request(body: object) -> AccessRequest:
    state = member(body, "state", str)
    if state not in get_args(RequestState):
        raise bad_response("`state` of the response is unknown")
    return AccessRequest(
        id=member(body, "id", str),
        state=cast(RequestState, state),
        user=user_ref(member(body, "user", dict)),
        reference=member(body, "reference", str),
        object=optional_part(body, "object", object_ref),
        owner=optional_part(body, "owner", user_ref),
        hidden=optional(body, "hidden", bool) or False,
        role=optional_part(body, "role", role_ref),
        permissions=[requested_permission(row) for row in list_of(body, "permissions", dict)],
        seconds=optional(body, "seconds", int),
        reason=member(body, "reason", str),
        opened_at=time(body, "opened_at"),
        lapses_at=time(body, "lapses_at"),
        lapse_cause=optional(body, "lapse_cause", str),
        answer=optional_part(body, "answer", request_answer),
        can_answer=optional(body, "can_answer", bool) or False,
    )
