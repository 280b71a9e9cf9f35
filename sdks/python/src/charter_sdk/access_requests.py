"""An access request, as the calls return it. docs/administer/access-requests.md explains who sees what."""

from dataclasses import dataclass
from datetime import datetime
from typing import Literal

RequestState = Literal["pending", "granted", "declined", "withdrawn", "lapsed"]
RequestView = Literal["own", "to_answer"]


@dataclass(frozen=True)
class UserRef:
    """A user. The names that the caller may not read are None."""

    id: str
    external_id: str | None
    username: str | None
    display_name: str | None


@dataclass(frozen=True)
class ObjectRef:
    id: str
    type: str
    external_id: str
    name: str


@dataclass(frozen=True)
class RoleRef:
    id: str
    slug: str
    name: str


@dataclass(frozen=True)
class RequestedPermission:
    key: str
    description: str


@dataclass(frozen=True)
class RequestAnswer:
    """The yes or the no. Only a yes has the id of a `grant`, which may have ended since."""

    by: UserRef
    at: datetime
    reason: str
    grant: str | None
    grant_active: bool
    expires_at: datetime | None


@dataclass(frozen=True)
class AccessRequest:
    """A user's request for a grant on an object."""

    id: str
    state: RequestState
    user: UserRef
    reference: str
    """The object as the requester named it."""
    object: ObjectRef | None
    """None if it does not exist, or the caller may not see it."""
    owner: UserRef | None
    hidden: bool
    """Whether the requester could not see the object. They are then told only of a yes."""
    role: RoleRef | None
    permissions: list[RequestedPermission]
    """Those of a role are listed while the request is pending."""
    seconds: int | None
    """How long the grant is to last, or None for no end."""
    reason: str
    opened_at: datetime
    lapses_at: datetime
    lapse_cause: str | None
    answer: RequestAnswer | None
    can_answer: bool
    """Whether it is pending, and the caller could grant it."""
