"""Reads the bodies of responses. Whatever is not as the API describes it is `bad_response`, and never an answer."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any, TypeVar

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


@dataclass(frozen=True)
class Page:
    items: list[dict[str, Any]]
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


def problem(status: int, body: object) -> CharterError:
    if status < 400:
        raise bad_response(f"the response has the status {status}")
    kind = ERROR_BY_STATUS.get(status, Invalid if status < 500 else Unavailable)
    return kind(
        member(body, "code", str),
        optional(body, "detail", str) or "",
        field=optional(body, "field", str),
        resource=optional(body, "resource", str),
        missing=list_of(body, "missing", str, may_be_absent=True),
    )


def resource(body: object) -> None:
    member(body, "id", str)


def filter(body: object) -> Filter:
    end = optional(body, "valid_until", str)
    try:
        valid_until = None if end is None else datetime.fromisoformat(end)
    except ValueError:
        raise bad_response("`valid_until` of the response is no time") from None
    return Filter(
        all=member(body, "all", bool),
        top=member(body, "top", bool),
        parents=frozenset(list_of(body, "parents", str)),
        allow=frozenset(list_of(body, "allow", str)),
        deny=frozenset(list_of(body, "deny", str)),
        complete=member(body, "complete", bool),
        policy_version=member(body, "policy_version", int),
        valid_until=valid_until,
    )


def change_results(body: object, count: int) -> list[ChangeResult]:
    return [
        ChangeResult(
            outcome=member(row, "outcome", str),
            id=optional(row, "id", str),
            changed=list_of(row, "changed", str, may_be_absent=True),
        )
        for row in one_for_each(body, "results", dict, count)
    ]


def page(body: object) -> Page:
    return Page(items=list_of(body, "items", dict), next=optional(body, "next", str))
