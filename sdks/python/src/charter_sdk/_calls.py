"""The request of each call, and how its response is read. Both clients send these, so this file has no I/O."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import partial
from secrets import token_hex
from time import time_ns
from types import EllipsisType
from typing import Any, Generic, Literal, TypeVar, get_args
from urllib.parse import quote, urlencode

from . import _replies
from .access_requests import AccessRequest, RequestView
from .errors import Denied, Invalid, invalid_argument
from .filter import Filter
from .items import AccessItem, Change, ChangeResult, GrantItem, ObjectItem, RoleItem, UserItem

T = TypeVar("T")
Key = TypeVar("Key", bound=str)

# Whether a row is private. None is the NULL of a column, which counts as false. `...` stands for no value.
Privacy = bool | None | EllipsisType
# A permission and an object. The object's parent may follow, together with whether its row is private.
Check = tuple[Key, str] | tuple[Key, str, None] | tuple[Key, str, str | None, Privacy]

CHECKS_MAX = 1000
PAGE_ROWS = 500
ANY_VERSION = {"If-Match": "*"}


@dataclass(frozen=True)
class Call(Generic[T]):
    method: str
    path: str
    body: object
    read: Callable[[object], T]
    headers: Mapping[str, str] = field(default_factory=dict)
    # Questions and comparisons are never sent for the user who is acted for.
    is_applications_own: bool = False
    # The route may be a question although the request has an idempotency key, so a stale response is refused.
    may_be_answer: bool = False
    # Only a request of the feed has this: how long the server may wait for a change.
    feed_wait_seconds: int | None = None
    # Only checks have this: it returns the body for a server of release 0.6.0, which refuses the member `private`.
    body_without_private: Callable[[], object] | None = None

    def for_server_that_refused(self, refusal: Invalid) -> "Call[T] | None":
        """Returns the call to send in place of this call, if the server has refused `private`."""
        if self.body_without_private is None or refusal.code != "unknown_member":
            return None
        return replace(self, body=self.body_without_private(), body_without_private=None)


@dataclass(frozen=True)
class Listing(Generic[T]):
    route: str
    query: Mapping[str, str]
    read_row: Callable[[dict[str, Any]], T]


def is_header_value(text: object) -> bool:
    """Says whether a header carries the text as it is. HTTP drops spaces at the ends."""
    return isinstance(text, str) and text != "" and text.isascii() and text.isprintable() and text == text.strip()


def user_to_act_for(user: str) -> str:
    if not is_header_value(user):
        raise invalid_argument("user", "must be printable ASCII, without a space at either end")
    return user


def named_user(user: object) -> str:
    # Without a user, Charter would answer about the application itself.
    if not isinstance(user, str) or not user:
        raise invalid_argument("user", "must be a text that is not empty")
    return user


def object_item(reference: object, argument: str = "object") -> ObjectItem:
    object_type, _, key = reference.partition(":") if isinstance(reference, str) else ("", "", "")
    if not object_type or not key:
        raise invalid_argument(argument, "must be written as `type:id`")
    return {"type": object_type, "external_id": key}


def named_object(reference: str, argument: str = "object") -> str:
    object_item(reference, argument)
    return reference


def container_name(reference: str) -> str:
    """Returns the name of a container in a path, a feed or the slug of a group. A folder has no type there."""
    return reference.removeprefix("folder:")


def path_segment(name: str, text: object) -> str:
    if not isinstance(text, str) or text in ("", ".", ".."):
        raise invalid_argument(name, "must be a text, and can't be empty, `.` or `..` in a path")
    return quote(text, safe="", errors="surrogatepass")


def key_list(permissions: Sequence[str]) -> list[str]:
    if isinstance(permissions, str):
        raise invalid_argument("permissions", "must be a list of keys")
    return list(permissions)


def require_role_or_permissions(role: str | None, permissions: Sequence[str] | None) -> None:
    if (role is None) == (permissions is None):
        raise invalid_argument("role", "give either `role` or `permissions`")


def new_idempotency_key() -> str:
    """Keys that begin with the time are cheaper for Charter's database, which stores them in order."""
    return f"{time_ns() // 1_000_000:012x}{token_hex(10)}"


def change_headers(key: str | None = None) -> dict[str, str]:
    if key is not None and not is_header_value(key):
        raise invalid_argument("idempotency_key", "must be printable ASCII")
    return {"Idempotency-Key": key or new_idempotency_key()}


def check(permission: str, reference: str, parent: str | None = None, private: Privacy = ...) -> dict[str, object]:
    row: dict[str, object] = {"permission": permission, "object": named_object(reference)}
    if parent is not None:
        row["parent"] = named_object(parent, "parent")
    if parent is not None or private is not ...:
        row["private"] = is_private(private)
    return row


def is_private(private: Privacy) -> bool:
    if private is ...:
        raise invalid_argument("private", "is required with `parent`: pass False if the table has no private rows")
    # SQLite and MySQL return a boolean as 0 or 1. A text such as "N" would read as true.
    if private not in (True, False, None):
        raise invalid_argument("private", "must be a boolean")
    return bool(private)


def without_private(row: Mapping[str, object]) -> dict[str, object]:
    """A private row names no parent then, so that it is denied until the server knows it."""
    left_out = ("private", "parent") if row.get("private") else ("private",)
    return {name: value for name, value in row.items() if name not in left_out}


def checks(user: str, questions: Iterable[Check[Key]]) -> list[Call[list[bool]]]:
    named_user(user)
    rows = [check(*question) for question in questions]
    return [batch(user, rows[first : first + CHECKS_MAX]) for first in range(0, len(rows), CHECKS_MAX)]


def batch(user: str, rows: list[dict[str, object]]) -> Call[list[bool]]:
    body = {"user": user, "checks": rows, "deny_unknown_objects": True}
    return Call(
        "POST",
        "check/batch/short",
        body,
        partial(_replies.one_for_each, name="allowed", kind=bool, count=len(rows)),
        is_applications_own=True,
        body_without_private=lambda: {**body, "checks": [without_private(row) for row in rows]},
    )


def denial(permission: str) -> Denied:
    return Denied("denied", f"the user lacks `{permission}`", missing=[permission])


def filter(
    user: str, permission: str, object_type: str, within: str | None, parent_types: Iterable[str] | None
) -> Call[Filter]:
    if isinstance(parent_types, str):
        raise invalid_argument("parent_types", "must be a list of types")
    body: dict[str, object] = {"user": named_user(user), "permission": permission, "type": object_type}
    if within is not None:
        body["within"] = within
    stated_types = None if parent_types is None else frozenset(parent_types)
    if stated_types is not None:
        body["parent_types"] = sorted(stated_types)
    read = partial(_replies.filter, object_type=object_type, parent_types=stated_types)
    return Call("POST", "filter", body, read, is_applications_own=True)


def create(reference: str, parent: str, name: str | None, role: str | None = None) -> Call[None]:
    body = {**object_item(reference), "parent": named_object(parent)}
    if name is not None:
        body["name"] = name
    if role is not None:
        body["creator_role"] = role
    return Call("POST", "objects", body, _replies.resource, change_headers())


def who_can(permission: str, reference: str, cursor: str | None) -> Call[_replies.Page[dict[str, Any]]]:
    def read(body: object) -> _replies.Page[dict[str, Any]]:
        users = _replies.member(body, "users", list)
        return _replies.page({**body, "items": users} if isinstance(body, dict) else body, read_row=dict)

    body = {"permission": permission, "object": named_object(reference), "limit": PAGE_ROWS, "cursor": cursor}
    return Call("POST", "who-can", body, read)


def explain(user: str, permission: str, reference: str, parent: str | None, private: Privacy) -> Call[dict[str, Any]]:
    body = {"user": named_user(user), **check(permission, reference, parent, private)}
    read = partial(_replies.document, name="decision", kind=dict)
    return Call("POST", "explain", body, read, body_without_private=lambda: without_private(body))


def effective(user: str, reference: str) -> Call[dict[str, Any]]:
    body = {"user": named_user(user), "object": named_object(reference)}
    return Call("POST", "effective", body, partial(_replies.document, name="permissions", kind=list))


def move(reference: str, parent: str) -> Call[None]:
    item = object_item(reference)
    path = f"objects/{path_segment('object', item['type'])}/{path_segment('object', item['external_id'])}/move"
    return Call("POST", path, {"parent": named_object(parent)}, _replies.resource, change_headers() | ANY_VERSION)


def apply(changes: Iterable[Change], dry_run: bool = False, key: str | None = None) -> Call[list[ChangeResult]]:
    items = list(changes)
    read = partial(_replies.change_results, count=len(items))
    return Call("POST", "changes", {"changes": items, "dry_run": dry_run}, read, change_headers(key))


def apply_guarded(
    acting_for: str | None, permission: str, reference: str, changes: Iterable[Change], dry_run: bool
) -> Call[list[ChangeResult]]:
    if acting_for is None:
        raise invalid_argument("user", "a guarded change needs a client from `acting_for`")
    items = list(changes)
    body = {"check": check(permission, reference), "changes": items, "dry_run": dry_run}
    return Call("POST", "changes", body, partial(_replies.change_results, count=len(items)), change_headers())


def delete(reference: str) -> Call[list[ChangeResult]]:
    return apply([{"object": object_item(reference), "remove": True}])


def grant_item(
    reference: str,
    subject: str,
    role: str | None,
    permissions: Sequence[str] | None,
    expires_at: datetime | None = None,
) -> GrantItem:
    require_role_or_permissions(role, permissions)
    grant: GrantItem = {"subject": subject, "scope": named_object(reference)}
    if role is not None:
        grant["role"] = role
    if permissions is not None:
        grant["permissions"] = key_list(permissions)
    if expires_at is not None:
        grant["expires_at"] = end_time(expires_at)
    return grant


def end_time(expires_at: datetime) -> str:
    if expires_at.utcoffset() is None:
        raise invalid_argument("expires_at", "must have a time zone")
    return expires_at.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def set_role(reference: str, subject: str, role: str, expires_at: datetime | None) -> Call[list[ChangeResult]]:
    access: AccessItem = {"subject": subject, "scope": named_object(reference), "role": role}
    if expires_at is not None:
        access["expires_at"] = end_time(expires_at)
    return apply([{"access": access}])


def remove_access(reference: str, subject: str) -> Call[list[ChangeResult]]:
    return apply([{"access": {"subject": subject, "scope": named_object(reference)}, "remove": True}])


def change_status(user: str, action: Literal["suspend", "reactivate"]) -> Call[None]:
    return Call("POST", f"users/{path_segment('user', user)}/{action}", None, _replies.resource, change_headers())


def delete_user(external_id: str, heir: str | None) -> Call[list[ChangeResult]]:
    user: UserItem = {"external_id": named_user(external_id), "erase": True}
    if heir is not None:
        user["objects"] = f"user:{heir}"
    return apply([{"user": user, "remove": True}])


def put_role(slug: str, permissions: Sequence[str], revision: int | None, name: str | None) -> Call[list[ChangeResult]]:
    role: RoleItem = {"slug": slug, "permissions": key_list(permissions)}
    if revision is not None:
        role["revision"] = revision
    if name is not None:
        role["name"] = name
    return apply([{"role": role}])


def request_terms(seconds: int | None, reason: str | None) -> dict[str, object]:
    terms: dict[str, object] = {}
    if seconds is not None:
        if type(seconds) is not int or seconds < 1:
            raise invalid_argument("seconds", "must be a whole number above 0")
        terms["seconds"] = seconds
    if reason is not None:
        terms["reason"] = reason
    return terms


def request_access(
    reference: str, role: str | None, permissions: Sequence[str] | None, seconds: int | None, reason: str | None
) -> Call[AccessRequest]:
    require_role_or_permissions(role, permissions)
    access = {"role": role} if permissions is None else {"permissions": key_list(permissions)}
    body = {"object": named_object(reference), **access, **request_terms(seconds, reason)}
    return Call("POST", "access-requests", body, _replies.access_request, change_headers())


def request_path(request: str) -> str:
    return f"access-requests/{path_segment('id', request)}"


def access_request(request: str) -> Call[AccessRequest]:
    return Call("GET", request_path(request), None, _replies.access_request)


def end_request(request: str, action: str, body: Mapping[str, object]) -> Call[AccessRequest]:
    return Call("POST", f"{request_path(request)}/{action}", body, _replies.access_request, change_headers())


def grant_request(request: str, seconds: int | None, reason: str | None) -> Call[AccessRequest]:
    return end_request(request, "grant", request_terms(seconds, reason))


def decline_request(request: str, reason: str) -> Call[AccessRequest]:
    if not isinstance(reason, str) or not reason:
        raise invalid_argument("reason", "must be a text that is not empty")
    return end_request(request, "decline", {"reason": reason})


def withdraw_request(request: str) -> Call[AccessRequest]:
    return end_request(request, "withdraw", {})


def access_requests(view: RequestView | None) -> Listing[AccessRequest]:
    if view is not None and view not in get_args(RequestView):
        raise invalid_argument("view", "must be `own` or `to_answer`")
    return Listing("access-requests", {} if view is None else {"view": view}, _replies.access_request)


def grants(reference: str) -> Listing[dict[str, Any]]:
    return Listing("grants", {"scope": named_object(reference)}, dict)


def objects(object_type: str) -> Listing[dict[str, Any]]:
    return Listing("objects", {"type": object_type}, dict)


def own(
    collection: Literal["users", "groups", "roles", "customers"], home: str | None = None
) -> Listing[dict[str, Any]]:
    return Listing(collection, {} if home is None else {"home": home}, dict)


def members(group: str) -> Listing[dict[str, Any]]:
    return Listing(f"groups/{path_segment('group', group)}/members", {}, dict)


def page(listing: Listing[T], cursor: str | None) -> Call[_replies.Page[T]]:
    parameters = {**listing.query, "limit": str(PAGE_ROWS)}
    if cursor is not None:
        parameters["cursor"] = cursor
    query = urlencode(parameters, quote_via=quote, errors="surrogatepass")
    return Call("GET", f"{listing.route}?{query}", None, partial(_replies.page, read_row=listing.read_row))
