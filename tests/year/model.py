"""Who may do what, by the rules of docs/concepts/decisions.md. This file knows nothing of Charter's code or API."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import NamedTuple

READ = "docs.doc.read"
EDIT = "docs.doc.manage"
ROLES = {"reader": {READ}, "editor": {READ, EDIT}, "responder": {READ, EDIT}, "admin": {READ, EDIT}}
ALL_PEOPLE = "@people"
ALL_USERS = "@users"
BEGINNING = datetime.min.replace(tzinfo=UTC)


class Access(NamedTuple):
    user: str
    permission: str
    document: str


@dataclass(frozen=True)
class Grant:
    """The subject is a user or a group. A deny refuses what its role would allow."""

    subject: str
    role: str
    scope: str
    denies: bool = False
    until: datetime | None = None
    is_escalation: bool = False
    # These are the id of the request that led to the grant, and the user who approved that request.
    request: str | None = None
    approver: str | None = None


@dataclass
class Object:
    parent: str | None
    owner: str | None = None
    inherits: bool = True
    # A ceiling keeps everyone out who is not in this group.
    only_for: str | None = None


@dataclass
class Model:
    # This is the time of the last change.
    now: datetime = BEGINNING
    active: set[str] = field(default_factory=set)
    administrators: set[str] = field(default_factory=set)
    # These users may change who may do what, without being administrators.
    privileged: set[str] = field(default_factory=set)
    groups: dict[str, set[str]] = field(default_factory=lambda: {ALL_PEOPLE: set(), ALL_USERS: set()})
    objects: dict[str, Object] = field(default_factory=dict)
    grants: list[Grant] = field(default_factory=list)

    def documents(self, within: str = "folder:docs") -> list[str]:
        return [name for name in self.objects if name.startswith("doc:") and within in self.path(name)]

    def path(self, name: str | None) -> Iterator[str]:
        """Yields the object, and then the containers above it."""
        while name is not None:
            yield name
            name = self.objects[name].parent

    def accesses(self, at: datetime) -> set[Access]:
        grants: dict[str, list[Grant]] = {name: [] for name in self.objects}
        for grant in self.grants:
            if grant.until is None or at < grant.until:
                grants[grant.scope].append(grant)
        return {
            Access(user, permission, document)
            for document in self.documents()
            for permission in [READ, EDIT]
            for user in self._allowed_users(grants, permission, document)
        }

    def _allowed_users(self, grants: dict[str, list[Grant]], permission: str, document: str) -> set[str]:
        # The first verdict for a user counts: the nearest, then their own before their groups', and then a deny.
        verdicts: dict[str, bool] = {}
        for name in self.path(document):
            here = [grant for grant in grants[name] if permission in ROLES[grant.role]]
            if (owner := self.objects[name].owner) is not None:
                here.append(Grant(owner, "admin", name))
            for grant in sorted(here, key=lambda grant: (grant.subject in self.groups, not grant.denies)):
                for user in self.groups.get(grant.subject, {grant.subject}):
                    verdicts.setdefault(user, not grant.denies)
            if not self.objects[name].inherits:
                break
        allowed = {user for user, verdict in verdicts.items() if verdict}
        for name in self.path(document):
            if (group := self.objects[name].only_for) is not None:
                allowed &= self.groups[group]
        return (allowed | self.administrators) & self.active

    def has_grant(self, subject: str, scope: str) -> bool:
        return any(grant.subject == subject and grant.scope == scope for grant in self.grants)

    def end_grants(self, ends: Callable[[Grant], bool]) -> None:
        self.grants = [grant for grant in self.grants if not ends(grant)]

    def end_escalations(self, user: str) -> None:
        self.end_grants(lambda grant: grant.is_escalation and grant.subject == user)

    def suspend(self, user: str) -> None:
        self.active.discard(user)
        self.end_escalations(user)

    def offboard(self, user: str, successor: str) -> None:
        self.suspend(user)
        self.administrators.discard(user)
        self.remove_from("folder:docs", user, successor)
        for members in self.groups.values():
            members.discard(user)

    def remove_from(self, container: str, user: str, heir: str) -> None:
        """Ends the user's allows in a container, and gives their objects there to the heir."""
        self.end_grants(
            lambda grant: grant.subject == user and not grant.denies and container in self.path(grant.scope)
        )
        for name, owned in self.objects.items():
            if owned.owner == user and container in self.path(name):
                owned.owner = heir

    def delete(self, container: str) -> None:
        deleted = {name for name in self.objects if container in self.path(name)}
        self.end_grants(lambda grant: grant.scope in deleted)
        for name in deleted:
            del self.objects[name]
