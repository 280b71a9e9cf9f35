"""Sends the items of an entry of the outbox, so that an item which Charter refuses holds back no other item."""

import json
import re
from dataclasses import dataclass, field
from hashlib import sha256
from http import HTTPStatus
from typing import Any

from . import _calls
from ._customers import is_member_removal
from ._pending import readmits, without
from .client import Charter
from .errors import CharterError, Conflict, Denied, Invalid, NotFound, Unauthenticated, Unavailable
from .items import Change, ChangeResult


@dataclass(frozen=True)
class Refusal:
    change: Change
    error: CharterError


@dataclass
class Delivery:
    """Collects what became of the items. An outage raises its error, and the whole entry is then sent again."""

    charter: Charter[Any]
    user: str | None
    idempotency_key: str
    accepted: list[Change] = field(default_factory=list)
    pending: list[Refusal] = field(default_factory=list)
    set_aside: list[Refusal] = field(default_factory=list)
    # Removals of members that Charter accepted, and then refused to clean up after.
    unfinished: list[Change] = field(default_factory=list)

    def send(self, changes: list[Change]) -> None:
        """Sends a new entry as one request. If Charter refuses that request, it sends each half by itself."""
        self._send_part(changes, self.idempotency_key)
        self._set_aside_plain_memberships()

    def send_again(self, changes: list[Change]) -> None:
        """Sends the items that were refused earlier, one by one."""
        plain_groups = self._groups_without_limits(changes)
        for change in changes:
            if _joined_group(change) in plain_groups:
                error = NotFound("not_found", "the group, or its deny or ceiling, no longer exists")
                self.set_aside.append(Refusal(change, error))
            elif self._may_take_access_away(change):
                self._send_part([change], _key_of_part(self.idempotency_key, [change]))
            else:
                # Sending the item would bring back what was removed after the refusal.
                error = NotFound("not_found", "the grant or object that this item changes no longer exists")
                self.set_aside.append(Refusal(change, error))
        self._set_aside_plain_memberships()

    def _set_aside_plain_memberships(self) -> None:
        """This comes last, because a group's deny may follow its members in the entry."""
        plain_groups = self._groups_without_limits([it.change for it in self.pending])
        self.set_aside += [it for it in self.pending if _joined_group(it.change) in plain_groups]
        self.pending = [it for it in self.pending if _joined_group(it.change) not in plain_groups]

    def _groups_without_limits(self, changes: list[Change]) -> set[str]:
        groups = {_joined_group(change) for change in changes}
        return {group for group in groups if group is not None and not self._may_limit_members(group)}

    def _may_limit_members(self, group: str) -> bool:
        """Asks whether the group has a deny, or a ceiling binds it."""
        try:
            group_id = self.charter._send(_calls.id_of("groups", group))
            if any(grant["effect"] == "deny" for grant in self.charter._rows(_calls.grants_to(f"group:{group_id}"))):
                return True
            ceilings = self.charter._rows(_calls.ceilings())
            return any(bound["id"] == group_id for ceiling in ceilings for bound in ceiling.get("binds") or [])
        except NotFound:
            return False
        except (Conflict, Denied, Invalid):
            return True

    def _send_part(self, changes: list[Change], idempotency_key: str) -> None:
        error = self._try(changes, idempotency_key)
        if error is None:
            return
        if len(changes) == 1:
            self._take_refusal(Refusal(changes[0], error))
            return
        middle = len(changes) // 2
        for number, half in enumerate([changes[:middle], changes[middle:]]):
            self._send_part(half, _key_of_part(f"{idempotency_key}/{number}", half))

    def _try(self, changes: list[Change], idempotency_key: str) -> CharterError | None:
        """Sends one request, and returns its refusal, if there is one."""
        sender = self.charter if self.user is None else self.charter.acting_for(self.user)
        try:
            # With a key that stays the same, an attempt that arrives late can't undo a later entry.
            results = sender.apply(changes, idempotency_key=idempotency_key)
        except CharterError as error:
            if _is_temporary(error):
                raise
            return error
        self.accepted += changes
        self.pending = [Refusal(rest, it.error) for it in self.pending for rest in without([it.change], changes)]
        self._finish_member_removals(changes, results)
        return None

    def _finish_member_removals(self, changes: list[Change], results: list[ChangeResult]) -> None:
        """A removed member's grants and objects may remain, so the application sends the removal again."""
        for place, change in enumerate(changes):
            # Sending the removal once more would undo a later item that admits the user again.
            if not is_member_removal(change) or any(readmits(later, change) for later in changes[place + 1 :]):
                continue
            try:
                self.charter._finish_member_removal(change, results[place])
            except CharterError as error:
                if _is_temporary(error):
                    raise
                self.unfinished.append(change)

    def _take_refusal(self, refusal: Refusal) -> None:
        """A name that Charter refuses must not hold back a suspension, or the removal of other members."""
        memberships: list[Refusal] = []
        while (parts := _split(refusal)) is not None:
            refusals = memberships if "member" in parts.refused else self.set_aside
            refusals.append(Refusal(parts.refused, refusal.error))
            error = self._try([parts.rest], _key_of_part(self.idempotency_key, [parts.rest]))
            if error is None:
                break
            refusal = Refusal(parts.rest, error)
        else:
            self._keep_or_set_aside(refusal)
        # They follow the rest of their group's members, which would otherwise replace them.
        self.pending += memberships

    def _keep_or_set_aside(self, refusal: Refusal) -> None:
        # After a customer was removed, their leaver has nothing left to lose.
        has_no_home = isinstance(refusal.error, NotFound) and refusal.error.field == "changes[0].leaver.home"
        refusals = self.pending if self._may_take_access_away(refusal.change) and not has_no_home else self.set_aside
        refusals.append(refusal)

    def _may_take_access_away(self, change: Change) -> bool:
        if change.get("remove") or "ceiling" in change or "leaver" in change or "members" in change.get("group", {}):
            return True
        if "member" in change:
            return _joined_group(change) is not None and "user" in change["member"]
        if "user" in change:
            return change["user"].get("active") is False
        if "access" in change or "role" in change or "customer" in change:
            return self._exists(change)
        if "grant" in change:
            grant = change["grant"]
            has_times = "expires_at" in grant or "not_before" in grant
            return grant.get("effect") == "deny" or (has_times and self._exists(change))
        if "object" in change:
            return not {"parent", "owner", "inherits"}.isdisjoint(change["object"]) and self._exists(change)
        return False

    def _exists(self, change: Change) -> bool:
        """Asks whether a removal would find anything."""
        try:
            (result,) = self.charter.apply([{**change, "remove": True}], dry_run=True)
        except NotFound:
            return False
        except (Conflict, Denied, Invalid):
            # This is a folder that is not empty, or an item so damaged that a person has to look at it.
            return True
        return result.outcome != "unchanged"


@dataclass(frozen=True)
class _Parts:
    refused: Change
    rest: Change


def _split(refusal: Refusal) -> _Parts | None:
    """Takes the member that was refused out of an item whose rest may take access away."""
    change = refusal.change
    if change.get("remove"):
        return None
    if "user" in change and change["user"].get("active") is False:
        suspension: Change = {"user": {"external_id": change["user"]["external_id"], "active": False}}
        return None if change["user"] == suspension["user"] else _Parts(change, suspension)
    if "group" not in change or "members" not in change["group"]:
        return None
    group = change["group"]
    members = list(group["members"])
    place = re.fullmatch(r"changes\[0]\.group\.members\[(\d+)]", refusal.error.field or "")
    if place is not None:
        refused: Change = {"member": {"group": group["slug"], "user": members.pop(int(place[1]))}}
        return _Parts(refused, {"group": {**group, "members": members}})
    return _Parts(change, {"group": {"slug": group["slug"], "members": members}}) if "name" in group else None


def _joined_group(change: Change) -> str | None:
    return change["member"].get("group") if "member" in change and not change.get("remove") else None


def _is_temporary(error: CharterError) -> bool:
    if isinstance(error, Unavailable):
        return error.status != HTTPStatus.REQUEST_ENTITY_TOO_LARGE
    return isinstance(error, Unauthenticated) or error.code == "stale"


def _key_of_part(key_of_whole: str, changes: list[Change]) -> str:
    return sha256(json.dumps([key_of_whole, changes], sort_keys=True).encode()).hexdigest()
