"""Finds the users, groups, members and grants that only Charter has.

An item may name a user, group or role in several ways. So each name is looked up, and Charter's ids are compared.
"""

import logging
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Literal

from . import _calls
from .client import Charter
from .errors import NotFound
from .items import Change, GrantItem

Kind = Literal["user", "group", "member", "grant"]
Row = dict[str, Any]

_logger = logging.getLogger("charter_sdk")


@dataclass(frozen=True)
class _Membership:
    group: str | None
    user: str | None


@dataclass(frozen=True)
class _Terms:
    """What a grant is known by."""

    subject: str | None
    scope: str
    role: str | None
    permissions: frozenset[str]
    effect: str
    affects: str
    child_types: str


class Surplus:
    """Reads Charter's lists when it is created. Tell it each item of the database, and then ask for the rest."""

    def __init__(self, charter: Charter[Any], kinds: Collection[Kind]) -> None:
        self._charter = charter
        self._kinds = kinds
        self._users = list(charter.users()) if kinds else []
        self._groups = list(charter.groups()) if "group" in kinds or "member" in kinds else []
        groups_with_members = [group for group in self._groups if "member" in kinds and group["members"]]
        self._members = {group["id"]: list(charter.members(group["id"])) for group in groups_with_members}
        self._grants = list(charter._rows(_calls.all_grants())) if "grant" in kinds else []
        self._ids: dict[str, str | None] = {
            f"user:{user[name]}": user["id"]
            for name in ["username", "external_id", "id"]
            for user in self._users
            if user.get(name)
        }
        self._stated: set[str | _Membership | _Terms | None] = set()

    def note(self, change: Change) -> None:
        """Takes an item of the database. The comparison reports an item with `remove` too, so it counts here."""
        if "user" in change and "user" in self._kinds:
            self._stated.add(self._ids.get(f"user:{change['user']['external_id']}"))
        if "group" in change and "group" in self._kinds:
            self._stated.add(self._id_of(f"group:{change['group']['slug']}"))
        if "group" in change and "members" in change["group"]:
            # The comparison of this item finds the other members.
            self._members.pop(self._id_of(f"group:{change['group']['slug']}") or "", None)
        if "member" in change and self._members:
            member = change["member"]
            group = self._id_of(f"group:{member['group']}")
            self._stated.add(_Membership(group, self._id_of(f"user:{member['user']}")))
        if "grant" in change and self._grants:
            self._stated.add(self._terms_of(change["grant"]))
        if "access" in change and self._grants:
            self._stated.add(self._terms_of(change["access"]))

    def removals(self) -> list[Change]:
        # A user who awaits deletion has no access, and keeps their grants and groups until they are erased.
        deleted = {user["id"] for user in self._users if user["status"] in ("awaiting_deletion", "erased")}
        return [
            *self._group_removals(),
            *self._member_removals(deleted),
            *self._grant_removals(deleted),
            *self._user_removals(deleted),
        ]

    def _group_removals(self) -> list[Change]:
        others = [group for group in self._groups if "group" in self._kinds and group["id"] not in self._stated]
        return [{"group": {"slug": group["slug"]}, "remove": True} for group in others]

    def _member_removals(self, deleted: set[str]) -> list[Change]:
        return [
            {"member": {"group": group["slug"], "user": _name_of(user)}, "remove": True}
            for group in self._groups
            for user in self._members.get(group["id"], [])
            if user["id"] not in deleted and _Membership(group["id"], user["id"]) not in self._stated
        ]

    def _grant_removals(self, deleted: set[str]) -> list[Change]:
        removals: list[Change] = []
        for grant in filter(_is_share, self._grants):
            subject = grant["subject"].get("user") or grant["subject"]["group"]
            if subject["id"] not in deleted and self._stated.isdisjoint(_spellings_of(grant, subject["id"])):
                removals.append({"grant": _item_of(grant), "remove": True})
        return removals

    def _user_removals(self, deleted: set[str]) -> list[Change]:
        removals: list[Change] = []
        for user in self._users if "user" in self._kinds else []:
            if user["id"] in deleted or user["id"] in self._stated:
                continue
            if user.get("external_id"):
                removals.append({"user": {"external_id": user["external_id"]}, "remove": True})
            else:
                _logger.warning("The user %s has no external id, so the comparison leaves them out", user["id"])
        return removals

    def _terms_of(self, grant: Mapping[str, Any]) -> _Terms:
        return _Terms(
            subject=self._id_of(grant["subject"]),
            scope=grant["scope"],
            role=self._id_of(f"role:{grant['role']}") if "role" in grant else None,
            permissions=frozenset(grant.get("permissions", [])),
            effect=grant.get("effect", "allow"),
            affects=grant.get("affects", "all"),
            child_types=grant.get("child_types", "all"),
        )

    def _id_of(self, reference: str) -> str | None:
        if reference not in self._ids:
            kind, _, name = reference.partition(":")
            try:
                self._ids[reference] = self._charter._send(_calls.id_of(f"{kind}s", name))
            except NotFound:
                self._ids[reference] = None
        return self._ids[reference]


def _is_share(grant: Row) -> bool:
    """An owner's grant follows the object, an escalation ends by itself, and a grant that has ended gives nothing."""
    has_ended = grant.get("expires_at") and datetime.fromisoformat(grant["expires_at"]) <= datetime.now(UTC)
    return not (grant.get("owner_grant") or grant.get("escalation_grant") or has_ended)


def _spellings_of(grant: Row, subject: str) -> list[_Terms]:
    scope = grant["scope"]["object"]
    return [
        _Terms(
            subject=subject,
            scope=f"{scope['type']}:{key}",
            role=grant["role"]["id"] if grant.get("role") else None,
            permissions=frozenset(grant.get("permissions") or []),
            effect=grant["effect"],
            affects=grant["affects"],
            child_types=grant["child_types"],
        )
        for key in [scope["external_id"], scope["id"]]
    ]


def _item_of(grant: Row) -> GrantItem:
    user = grant["subject"].get("user")
    scope = grant["scope"]["object"]
    item: GrantItem = {
        "subject": f"user:{_name_of(user)}" if user else f"group:{grant['subject']['group']['slug']}",
        "scope": f"{scope['type']}:{scope['external_id']}",
        "effect": grant["effect"],
        "affects": grant["affects"],
        "child_types": grant["child_types"],
    }
    if grant.get("role"):
        item["role"] = grant["role"]["slug"]
    else:
        item["permissions"] = grant["permissions"]
    return item


def _name_of(user: Row) -> str:
    return str(user.get("external_id") or user["id"])
