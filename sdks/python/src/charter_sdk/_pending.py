"""What becomes of an item that waits in the outbox, when Charter accepts a later item about the same thing."""

from collections.abc import Iterable, Mapping
from typing import Any, cast

from ._calls import container_name
from ._customers import is_member_removal
from .items import Change, MemberItem

# The members by which Charter knows each kind of item. `_replaces_membership` compares the items of members.
_KEYS = {
    "user": ["external_id"],
    "group": ["slug"],
    "object": ["type", "external_id"],
    "grant": ["subject", "scope", "role", "permissions", "effect", "affects", "child_types"],
    "access": ["subject", "scope"],
    "ceiling": ["slug", "scope"],
    "leaver": ["home", "user"],
    "role": ["slug"],
    "customer": ["type", "external_id"],
}
_DEFAULTS = {"effect": "allow", "affects": "all", "child_types": "all", "type": "folder"}


def without(pending: Iterable[Change], accepted: Iterable[Change]) -> list[Change]:
    """Returns what is still to be sent of the pending items, after Charter has accepted later items."""
    remaining = list(pending)
    for later in accepted:
        remaining = [rest for change in remaining if (rest := _remainder(change, later)) is not None]
    return remaining


def readmits(later: Change, removal: Change) -> bool:
    """Says whether the later item gives a user a membership in the customer from which they were removed."""
    if "member" not in later or later.get("remove"):
        return False
    return _replaces_membership(later, removal)


def _remainder(pending: Change, later: Change) -> Change | None:
    """Returns the part of a pending item that the later item leaves open. Sending more would undo the later item."""
    if "member" in pending and "member" in later:
        return None if _replaces_membership(pending, later) else pending
    kind = next((kind for kind in _KEYS if kind in pending and kind in later), None)
    if kind is None:
        return _after_item_of_other_kind(pending, later)
    pending_members = cast(Mapping[str, Any], pending)[kind]
    later_members = cast(Mapping[str, Any], later)[kind]
    if _identity(kind, pending_members) != _identity(kind, later_members):
        return pending
    if kind == "user" and pending.get("remove") and not later.get("remove"):
        # As in Charter, only `active` restores a removed user, and nothing restores an erased user.
        return None if "active" in later_members and not pending_members.get("erase") else pending
    if pending.get("remove") or later.get("remove") or kind in ("grant", "access", "ceiling", "role", "customer"):
        return None
    still_open = {name: value for name, value in pending_members.items() if name not in later_members}
    if not still_open:
        return None
    key = {name: pending_members[name] for name in _KEYS[kind]}
    return cast(Change, {kind: key | still_open})


def _after_item_of_other_kind(pending: Change, later: Change) -> Change | None:
    """An item about all members of a group, or about all access of a subject, overlaps the items about single ones."""
    if "member" in pending and "group" in later and ("members" in later["group"] or later.get("remove")):
        return None if _is_plain_membership(pending, later["group"]["slug"]) else pending
    if "member" in pending and "user" in later and later["user"].get("erase"):
        return None if pending["member"]["user"] == later["user"]["external_id"] else pending
    if "leaver" in later:
        return _after_leaving(pending, later["leaver"]["home"], later["leaver"]["user"])
    if is_member_removal(later):
        return _after_leaving(pending, later["member"]["customer"], later["member"]["user"])
    if "group" in pending and "member" in later:
        return _with_member(pending, later)
    if "grant" in pending and "access" in later:
        is_allow = pending["grant"].get("effect", "allow") == "allow"
        return None if is_allow and _is_same_access(pending["grant"], later["access"]) else pending
    if "access" in pending and "grant" in later and later.get("remove"):
        access = pending["access"]
        if _is_same_access(access, later["grant"]) and access.get("role") == later["grant"].get("role"):
            return {"access": {"subject": access["subject"], "scope": access["scope"]}, "remove": True}
    return pending


def _replaces_membership(pending: Change, later: Change) -> bool:
    member = pending["member"]
    if member.get("user") != later["member"]["user"]:
        return False
    if is_member_removal(later):
        return _is_group_of(_group_of(member), later["member"]["customer"])
    # Only another removal from the customer replaces such a removal, so that a user who returns has no old access.
    return _is_plain_membership(pending, _group_of(later["member"]))


def _after_leaving(pending: Change, home: str, user: str) -> Change | None:
    """A membership that arrived late would bring the leaver back."""
    group = _group_of(pending["member"]) if "member" in pending else pending.get("group", {"slug": ""})["slug"]
    if not _is_group_of(group, home):
        return pending
    return _remainder(pending, {"member": {"group": group, "user": user}, "remove": True})


def _is_plain_membership(change: Change, group: str) -> bool:
    return _group_of(change["member"]) == group and not is_member_removal(change)


def _group_of(member: MemberItem) -> str:
    return f"{container_name(member['customer'])}/members" if "customer" in member else member.get("group", "")


def _is_group_of(group: str, home: str) -> bool:
    return group.rpartition("/")[0] == container_name(home)


def _with_member(pending: Change, later: Change) -> Change:
    group = pending["group"]
    member = later["member"]
    if "members" not in group or group["slug"] != _group_of(member):
        return pending
    others = [user for user in group["members"] if user != member["user"]]
    return {**pending, "group": {**group, "members": others if later.get("remove") else [*others, member["user"]]}}


def _is_same_access(one: Mapping[str, object], other: Mapping[str, object]) -> bool:
    return _identity("access", one) == _identity("access", other)


def _identity(kind: str, members: Mapping[str, Any]) -> list[object]:
    values = (members.get(name, _DEFAULTS.get(name)) for name in _KEYS[kind])
    return [set(value) if isinstance(value, list) else value for value in values]
