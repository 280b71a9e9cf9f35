"""The requests of the calls for customers. docs/integrate/customers.md explains what a customer consists of."""

from dataclasses import dataclass
from typing import Any

from . import _calls, _replies
from .items import Change, ChangeResult, ObjectItem


@dataclass(frozen=True)
class CustomerContent:
    """What a customer has. `objects` includes their own folder, so it is 0 only if there is no such customer."""

    objects: int
    groups: int
    roles: int


@dataclass(frozen=True)
class Removal:
    content: CustomerContent
    changes: list[Change]
    more: bool


NOTHING_TO_REMOVE = Removal(CustomerContent(0, 0, 0), [], False)


def structure(key: str, parent: str, name: str | None) -> list[Change]:
    _calls.path_segment("customer", key)
    folder: ObjectItem = {"type": "folder", "external_id": key, "parent": _calls.named_object(parent), "home": True}
    if name is not None:
        folder["name"] = name
    return [
        {"object": folder},
        {"group": {"slug": f"{key}/members"}},
        {"ceiling": {"slug": "only", "scope": f"folder:{key}", "excepts": [f"{key}/members"]}},
    ]


def is_new(results_of_structure: list[ChangeResult]) -> bool:
    return results_of_structure[-1].outcome == "created"


def membership(key: str, user: str) -> Change:
    return {"member": {"group": f"{key}/members", "user": _calls.named_user(user)}}


def first_administrator(key: str, user: str, role: str) -> list[Change]:
    return [membership(key, user), {"grant": {"subject": f"user:{user}", "scope": f"folder:{key}", "role": role}}]


def leaver(key: str, user: str, heir: str) -> Change:
    return {"leaver": {"home": f"folder:{key}", "user": user, "heir": _calls.named_user(heir)}}


def removal(key: str) -> _calls.Call[Removal]:
    return _calls.Call("GET", f"homes/{_calls.path_segment('customer', key)}/removal", None, _read_removal)


def history(key: str) -> _calls.Listing[dict[str, Any]]:
    return _calls.Listing(f"homes/{_calls.path_segment('customer', key)}/history", {}, dict)


def _read_removal(body: object) -> Removal:
    content = CustomerContent(*(_replies.member(body, name, int) for name in ["objects", "groups", "roles"]))
    return Removal(content, _replies.member(body, "changes", list), _replies.member(body, "more", bool))
