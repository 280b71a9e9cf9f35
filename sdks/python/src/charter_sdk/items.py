"""The items that `apply` takes, and what it returns. docs/reference/integrations.md lists their members."""

from dataclasses import dataclass
from typing import Literal, Required, TypedDict


class UserItem(TypedDict, total=False):
    external_id: Required[str]
    username: str
    display_name: str
    active: bool
    objects: str
    erase: bool


class GroupItem(TypedDict, total=False):
    slug: Required[str]
    name: str
    members: list[str]


class MemberItem(TypedDict, total=False):
    """It has either `group` or `customer`, such as `folder:acme`. Only a removal from a customer has an `heir`."""

    group: str
    customer: str
    user: Required[str]
    heir: str


class CustomerItem(TypedDict, total=False):
    type: str
    external_id: Required[str]
    parent: str
    name: str
    administrator: str
    role: str
    keep_administrator: bool


class ObjectItem(TypedDict, total=False):
    type: Required[str]
    external_id: Required[str]
    name: str
    parent: str | None
    owner: str
    inherits: bool
    home: bool


class GrantItem(TypedDict, total=False):
    subject: Required[str]
    scope: Required[str]
    role: str
    permissions: list[str]
    effect: Literal["allow", "deny"]
    affects: str
    child_types: str
    not_before: str
    expires_at: str


class AccessItem(TypedDict, total=False):
    subject: Required[str]
    scope: Required[str]
    role: str
    expires_at: str


class CeilingItem(TypedDict, total=False):
    slug: Required[str]
    scope: Required[str]
    permissions: list[str]
    binds: list[str]
    excepts: list[str]


class LeaverItem(TypedDict):
    home: str
    user: str
    heir: str


class RoleItem(TypedDict, total=False):
    slug: Required[str]
    permissions: list[str]
    name: str
    revision: int


class Change(TypedDict, total=False):
    """One thing that should exist as described, or with `remove` should not exist."""

    user: UserItem
    group: GroupItem
    member: MemberItem
    object: ObjectItem
    grant: GrantItem
    access: AccessItem
    ceiling: CeilingItem
    leaver: LeaverItem
    role: RoleItem
    customer: CustomerItem
    remove: bool


@dataclass(frozen=True)
class ChangeResult:
    """What became of an item: `created`, `changed`, `removed`, `unchanged` or `repeated`.

    A member whose removal is `unfinished` has lost their access, but may still have grants or objects in the customer.
    `active` is false if the item asked for an active user, and another caller's suspension or deletion stays.
    `left_behind` counts the `objects`, `grants`, `groups` and `eligibilities` that a `leaver` still has in the home.
    """

    outcome: str
    id: str | None
    changed: list[str]
    unfinished: bool = False
    active: bool | None = None
    left_behind: dict[str, int] | None = None
