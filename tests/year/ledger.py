"""The model's list of changes. It is found by comparing the model after each change with the model before it."""

from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime
from typing import NamedTuple

from model import Grant, Model


class Issue(NamedTuple):
    at: datetime
    author: str
    grant: Grant


class StatusChange(NamedTuple):
    at: datetime
    user: str
    is_active: bool


class Membership(NamedTuple):
    user: str
    group: str


class GroupChange(NamedTuple):
    at: datetime
    membership: Membership
    is_added: bool
    is_user_active: bool


@dataclass(frozen=True)
class State:
    at: datetime
    active: frozenset[str] = frozenset()
    privileged: frozenset[str] = frozenset()
    memberships: frozenset[Membership] = frozenset()


@dataclass
class Ledger:
    states: list[State] = field(default_factory=list)
    issues: list[Issue] = field(default_factory=list)
    status_changes: list[StatusChange] = field(default_factory=list)
    group_changes: list[GroupChange] = field(default_factory=list)
    # These are the documents that were ever in the company's own folder.
    staff_documents: set[str] = field(default_factory=set)
    _grants: Counter[Grant] = field(default_factory=Counter)

    def record(self, model: Model, author: str) -> None:
        before = self.states[-1] if self.states else State(model.now)
        memberships = frozenset(Membership(user, group) for group, users in model.groups.items() for user in users)
        privileged = (model.administrators | model.privileged) & model.active
        after = State(model.now, frozenset(model.active), frozenset(privileged), memberships)
        self.states.append(after)
        for user in before.active ^ after.active:
            self.status_changes.append(StatusChange(model.now, user, user in after.active))
        for it in before.memberships ^ after.memberships:
            self.group_changes.append(GroupChange(model.now, it, it in after.memberships, it.user in after.active))
        grants = Counter(model.grants)
        self.issues += [Issue(model.now, author, grant) for grant in (grants - self._grants).elements()]
        self._grants = grants
        self.staff_documents.update(model.documents("folder:company"))

    def state_at(self, time: datetime) -> State:
        return next(state for state in reversed(self.states) if state.at <= time)
