"""The requests of the calls for customers. docs/integrate/customers.md explains what a customer consists of."""

from dataclasses import dataclass
from typing import Any

from . import _calls, _replies
from .items import Change, CustomerItem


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


def creation(
    home: str, parent: str, administrator: str, role: str, name: str | None, keep_administrator: bool | None
) -> Change:
    customer = _item_of(home)
    customer["parent"] = _calls.named_object(parent, "parent")
    customer["administrator"] = _calls.named_user(administrator)
    customer["role"] = role
    if name is not None:
        customer["name"] = name
    if keep_administrator is not None:
        customer["keep_administrator"] = keep_administrator
    return {"customer": customer}


def deletion(home: str) -> Change:
    return {"customer": _item_of(home), "remove": True}


def member_removal(home: str, user: str, heir: str) -> Change:
    user = _calls.named_user(user)
    return {"member": {"customer": home, "user": user, "heir": _calls.named_user(heir)}, "remove": True}


def is_member_removal(change: Change) -> bool:
    return "customer" in change.get("member", {}) and change.get("remove", False)


def removal(home: str) -> _calls.Call[Removal]:
    return _calls.Call("GET", f"{_path_of(home)}/removal", None, _read_removal)


def history(home: str) -> _calls.Listing[dict[str, Any]]:
    return _calls.Listing(f"{_path_of(home)}/history", {}, dict)


def _item_of(home: str) -> CustomerItem:
    container = _calls.object_item(home, "customer")
    return {"type": container["type"], "external_id": container["external_id"]}


def _path_of(home: str) -> str:
    return f"homes/{_calls.path_segment('customer', _calls.container_name(home))}"


def _read_removal(body: object) -> Removal:
    content = CustomerContent(*(_replies.member(body, name, int) for name in ["objects", "groups", "roles"]))
    return Removal(content, _replies.member(body, "changes", list), _replies.member(body, "more", bool))
