"""The requests of the calls for customers. docs/integrate/customers.md explains what a customer consists of."""

from dataclasses import dataclass
from typing import Any

from . import _calls, _replies
from .items import Change, ChangeResult, ObjectItem


@dataclass(frozen=True)
class CustomerContent:
    """What a customer has. `objects` includes their own container, so it is 0 only if there is no such customer."""

    objects: int
    groups: int
    roles: int


@dataclass(frozen=True)
class Removal:
    content: CustomerContent
    changes: list[Change]
    more: bool


NOTHING_TO_REMOVE = Removal(CustomerContent(0, 0, 0), [], False)


def structure(home: str, parent: str, name: str | None) -> list[Change]:
    container: ObjectItem = {**_calls.object_item(home), "parent": _calls.named_object(parent), "home": True}
    if name is not None:
        container["name"] = name
    return [
        {"object": container},
        {"group": {"slug": _members_of(home)}},
        {"ceiling": {"slug": "only", "scope": home, "excepts": [_members_of(home)]}},
    ]


def is_new(results_of_structure: list[ChangeResult]) -> bool:
    return results_of_structure[-1].outcome == "created"


def membership(home: str, user: str) -> Change:
    return {"member": {"group": _members_of(home), "user": _calls.named_user(user)}}


def first_administrator(home: str, user: str, role: str) -> list[Change]:
    return [membership(home, user), {"grant": {"subject": f"user:{user}", "scope": home, "role": role}}]


def leaver(home: str, user: str, heir: str) -> Change:
    return {"leaver": {"home": home, "user": user, "heir": _calls.named_user(heir)}}


def removal(home: str) -> _calls.Call[Removal]:
    return _calls.Call("GET", f"{_path_of(home)}/removal", None, _read_removal)


def history(home: str) -> _calls.Listing[dict[str, Any]]:
    return _calls.Listing(f"{_path_of(home)}/history", {}, dict)


def _members_of(home: str) -> str:
    return f"{_calls.container_name(home)}/members"


def _path_of(home: str) -> str:
    return f"homes/{_calls.path_segment('customer', _calls.container_name(home))}"


def _read_removal(body: object) -> Removal:
    content = CustomerContent(*(_replies.member(body, name, int) for name in ["objects", "groups", "roles"]))
    return Removal(content, _replies.member(body, "changes", list), _replies.member(body, "more", bool))
