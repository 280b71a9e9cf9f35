"""The client for code that blocks. async_client.py has the same calls."""

import itertools
import ssl
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing
from datetime import datetime
from typing import Any, Self, TypeVar

import httpx

from . import _calls, _catalog, _customers, _other_routes
from ._base import BaseClient, Permission
from ._calls import Privacy
from ._connections import PerProcess
from ._feed import FeedPosition, feed_query
from ._session import Session, append, require_response_to, unreachable
from ._statement import SPARE_SECONDS, Statement, beginning
from .access_requests import AccessRequest, RequestView
from .comparison import Comparison, Kind
from .errors import CharterError, Invalid, NotFound, Unavailable
from .feed import FeedPage, FeedStart
from .filter import Filter
from .items import Change, ChangeResult

T = TypeVar("T")


class Charter(BaseClient[Permission]):
    """A client of Charter. Create one, and share it between threads and forked processes. Times are in seconds."""

    def __init__(
        self,
        url: str,
        token: str,
        *,
        timeout: float = 5,
        retries: int = 3,
        max_wait: float = 5,
        allow_stale: bool = False,
        ssl_context: ssl.SSLContext | None = None,
    ) -> None:
        super().__init__(Session(url, token, timeout, retries, max_wait, allow_stale))
        options = self._session.http_options(ssl_context)
        self._http = PerProcess(lambda: httpx.Client(**options))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the connections of this process, also those of the clients from `acting_for`."""
        self._http.get().close()

    def can(
        self, user: str, permission: Permission, object: str, *, parent: str | None = None, private: Privacy = ...
    ) -> bool:
        """Says whether the user has the permission on the object, such as `doc:42`. An outage raises `Unavailable`.

        With a `parent`, Charter need not know the object. Take both from the stored row, and never from a request.
        A `parent` needs `private`, which says whether your table marks the row as having nothing from above.
        """
        return self.can_each(user, [(permission, object, parent, private)])[0]

    def require(
        self, user: str, permission: Permission, object: str, *, parent: str | None = None, private: Privacy = ...
    ) -> None:
        """Raises `Denied` unless the user has the permission on the object."""
        if not self.can(user, permission, object, parent=parent, private=private):
            raise _calls.denial(permission)

    def can_each(self, user: str, checks: Iterable[_calls.Check[Permission]]) -> list[bool]:
        """Answers each tuple of a permission, an object, and optionally both `parent` and `private`."""
        return [allowed for call in _calls.checks(user, checks) for allowed in self._send(call)]

    def filter(
        self,
        user: str,
        permission: Permission,
        type: str,
        *,
        within: str | None = None,
        parent_types: Iterable[str] | None = None,
    ) -> Filter:
        """Returns the condition for the rows of a type on which the user has the permission.

        `parent_types` has the types of container that your table has columns for. It is needed once the catalog has
        container types. For a table without a parent, it is empty.
        """
        return self._send(_calls.filter(user, permission, type, within, parent_types))

    def feed(
        self,
        permission: Permission,
        *,
        type: str | None = None,
        within: str | None = None,
        start: FeedStart = "state",
        cursor: str | None = None,
    ) -> Iterator[FeedPage]:
        """Yields who gains and loses the permission, after the cursor. It waits for more, and reconnects."""
        position = FeedPosition(feed_query(permission, type, within, start), cursor)
        while True:
            time.sleep(position.pause_seconds())
            try:
                page: FeedPage | None = position.advance(self._send(position.call()))
            except CharterError as error:
                page = position.recover(error)
            if page is not None:
                yield page

    def create(self, object: str, parent: str, *, name: str | None = None, role: str | None = None) -> None:
        """Creates an object in a container, such as `project:7`. A user who is acted for owns it, or gets `role`."""
        self._send(_calls.create(object, parent, name, role))

    def move(self, object: str, parent: str) -> None:
        """Moves an object to another container."""
        self._send(_calls.move(object, parent))

    def delete(self, object: str) -> None:
        """Deletes an object with its grants."""
        self._send(_calls.delete(object))

    def share(
        self,
        object: str,
        subject: str,
        *,
        role: str | None = None,
        permissions: Sequence[Permission] | None = None,
        expires_at: datetime | None = None,
    ) -> None:
        """Gives a role or permissions to a subject, such as `user:bob`, or changes the end of the same grant."""
        self.apply([{"grant": _calls.grant_item(object, subject, role, permissions, expires_at)}])

    def unshare(
        self, object: str, subject: str, *, role: str | None = None, permissions: Sequence[Permission] | None = None
    ) -> None:
        """Takes a role or permissions from the subject's shares, also from a share with further permissions.

        It raises `Conflict` if one of the permissions comes from a role.
        """
        self.apply([{"grant": _calls.grant_item(object, subject, role, permissions), "remove": True}])

    def set_role(self, object: str, subject: str, role: str, *, expires_at: datetime | None = None) -> None:
        """Makes a role the only thing that is allowed to a subject on the object itself. An owner stays the owner."""
        self._send(_calls.set_role(object, subject, role, expires_at))

    def remove_access(self, object: str, subject: str) -> None:
        """Revokes all that is allowed to a subject on the object itself. This is also how a user leaves a share."""
        self._send(_calls.remove_access(object, subject))

    def apply(
        self, changes: Iterable[Change], *, dry_run: bool = False, idempotency_key: str | None = None
    ) -> list[ChangeResult]:
        """Makes 1 to 1,000 items hold, all or none."""
        return self._send(_calls.apply(changes, dry_run, idempotency_key))

    def apply_guarded(
        self, permission: Permission, object: str, changes: Iterable[Change], *, dry_run: bool = False
    ) -> list[ChangeResult]:
        """Applies the items as the application, if the user who is acted for has the permission on the object."""
        return self._send(_calls.apply_guarded(self._acting_for, permission, object, changes, dry_run))

    def compare(
        self,
        read: Callable[[], Iterable[Change]],
        *,
        container: str | None = None,
        types: Iterable[str] = (),
        kinds: Iterable[Kind] = (),
        repair: bool = False,
        allow_empty: bool = False,
        spare_seconds: int = SPARE_SECONDS,
    ) -> Comparison:
        """Compares a container with the items of `read`, which has all of the `types` and `kinds` that should exist.

        Start your transaction inside `read`. After a `repair`, check `not_repaired` of each difference.

        A repair may have to give access by undoing a change of the last `spare_seconds`, whose transaction may still
        be open. It then waits until that time is over, and calls `read` once more.
        """
        statement = Statement(beginning(container, types, kinds, repair, allow_empty, spare_seconds))
        self._state(statement, read)
        if statement.read_again_in_ms is None:
            return statement.result()
        time.sleep(statement.read_again_in_ms / 1000)
        repetition = statement.repetition()
        self._state(repetition, read)
        return statement.result_with(repetition)

    def apply_catalog(self, file: _catalog.CatalogFile, *, dry_run: bool = False) -> _catalog.CatalogResult:
        """Applies the application's types, permissions and roles. A file with an older revision changes nothing.

        `file` is a `Path`, the text of the file as YAML or JSON, or a dictionary of its members.
        """
        return self._send(_catalog.apply(file, dry_run))

    def catalog(self, namespace: str) -> dict[str, Any]:
        """Returns the application's catalog file as Charter has it."""
        return self._send(_catalog.export(namespace))

    def put_role(
        self, slug: str, permissions: Sequence[str], *, revision: int | None = None, name: str | None = None
    ) -> None:
        """Makes a role for objects have these permissions, which may include wildcards and keys of `core`.

        With a `revision`, it does nothing once the application has stated a higher revision.
        """
        self._send(_calls.put_role(slug, permissions, revision, name))

    def suspend_user(self, user: str) -> None:
        """Denies a user everything, until they are restored. They keep their objects, shares and groups."""
        self._send(_calls.change_status(user, "suspend"))

    def restore_user(self, user: str) -> None:
        """Ends the suspension of a user."""
        self._send(_calls.change_status(user, "reactivate"))

    def delete_user(self, external_id: str, *, heir: str | None = None) -> None:
        """Erases a user for good. Their objects go to the heir or, without one, to the application."""
        self._send(_calls.delete_user(external_id, heir))

    def grants(self, object: str) -> Iterator[dict[str, Any]]:
        """Iterates over the grants on an object, as the API describes them."""
        return self._rows(_calls.grants(object))

    def objects(self, type: str) -> Iterator[dict[str, Any]]:
        """Iterates over the objects of a type, as the API describes them."""
        return self._rows(_calls.objects(type))

    def users(self) -> Iterator[dict[str, Any]]:
        """Iterates over the users that the integration has created, as the API describes them."""
        return self._rows(_calls.own("users"))

    def groups(self, customer: str | None = None) -> Iterator[dict[str, Any]]:
        """Iterates over the integration's own groups, or those of a customer, as the API describes them."""
        return self._rows(_calls.own("groups", None if customer is None else self._home(customer)))

    def roles(self, customer: str | None = None) -> Iterator[dict[str, Any]]:
        """Iterates over the integration's own roles, or those of a customer, as the API describes them."""
        return self._rows(_calls.own("roles", None if customer is None else self._home(customer)))

    def members(self, group: str) -> Iterator[dict[str, Any]]:
        """Iterates over the members of a group, as the API describes them."""
        return self._rows(_calls.members(group))

    def customers(self) -> Iterator[dict[str, Any]]:
        """Iterates over the application's customers, or those of which the user who is acted for is a member."""
        return self._rows(_calls.own("customers"))

    def create_customer(
        self,
        key: str,
        parent: str,
        *,
        administrator: str,
        role: str,
        name: str | None = None,
        keep_administrator: bool | None = None,
    ) -> None:
        """Makes the customer a home that only its group `members` can enter. It is safe to repeat.

        A new customer also gets their first administrator, who is an existing user, with the role on the home.
        With `keep_administrator`, no user can take away the customer's last permanent administrator.
        """
        self.apply([_customers.creation(self._home(key), parent, administrator, role, name, keep_administrator)])

    def remove_member(self, customer: str, user: str, *, heir: str) -> None:
        """Ends a user's access to a customer, revokes their shares there, and gives their objects to the heir."""
        removal = _customers.member_removal(self._home(customer), user, heir)
        (result,) = self.apply([removal])
        self._finish_member_removal(removal, result)

    def remove_customer(self, key: str, *, dry_run: bool = False) -> _customers.CustomerContent:
        """Deletes a customer with their objects, groups and roles, and counts those. After an error, call it again."""
        first = step = self._next_removal(key)
        if dry_run or first is _customers.NOTHING_TO_REMOVE:
            return first.content
        while step.more:
            self.apply(step.changes)
            step = self._next_removal(key)
        self.apply([_customers.deletion(self._home(key))])
        return first.content

    def history(self, customer: str) -> Iterator[dict[str, Any]]:
        """Iterates over the changes in a customer's home that the caller may see, newest first."""
        return self._rows(_customers.history(self._home(customer)))

    def who_can(self, permission: Permission, object: str) -> Iterator[dict[str, Any]]:
        """Iterates over the users with the permission on the object. A customer's user gets none of Charter's staff."""
        cursor = None
        while True:
            page = self._send(_calls.who_can(permission, object, cursor))
            yield from page.items
            cursor = page.next
            if cursor is None:
                return

    def explain(
        self, user: str, permission: Permission, object: str, *, parent: str | None = None, private: Privacy = ...
    ) -> dict[str, Any]:
        """Returns the `decision` with its reasons and grants, as the API describes it."""
        return self._send(_calls.explain(user, permission, object, parent, private))

    def effective(self, user: str, object: str) -> dict[str, Any]:
        """Returns the state of each of the user's `permissions` on the object, as the API describes it."""
        return self._send(_calls.effective(user, object))

    def request_access(
        self,
        object: str,
        *,
        role: str | None = None,
        permissions: Sequence[Permission] | None = None,
        seconds: int | None = None,
        reason: str | None = None,
    ) -> AccessRequest:
        """Asks for a grant to the user who is acted for. It is to last `seconds` from the answer on, or without end."""
        return self._send(_calls.request_access(object, role, permissions, seconds, reason))

    def access_request(self, id: str) -> AccessRequest:
        """Returns an access request."""
        return self._send(_calls.access_request(id))

    def access_requests(self, view: RequestView | None = None) -> Iterator[AccessRequest]:
        """Iterates over the requests that the caller sees, newest first: all, their `own`, or those `to_answer`."""
        return self._rows(_calls.access_requests(view))

    def grant_request(self, id: str, *, seconds: int | None = None, reason: str | None = None) -> AccessRequest:
        """Issues the grant that a request asks for, for at most `seconds`. It is refused as `share` would be."""
        return self._send(_calls.grant_request(id, seconds, reason))

    def decline_request(self, id: str, reason: str) -> AccessRequest:
        """Answers a request with a no. A requester who can't see the object is not told."""
        return self._send(_calls.decline_request(id, reason))

    def withdraw_request(self, id: str) -> AccessRequest:
        """Withdraws a pending request of the user who is acted for."""
        return self._send(_calls.withdraw_request(id))

    def request(self, method: _other_routes.Method, path: str, body: object = None) -> Any:  # noqa: ANN401 - JSON
        """Calls any route below `/api/v1/`, such as `objects/doc/42`, and returns its JSON, or None for a 204."""
        return self._send(_other_routes.request(method, path, body))

    def _state(self, statement: Statement, read: Callable[[], Iterable[Change]]) -> None:
        statement.take(self._send(statement.begin()))
        for change in read():
            if (call := statement.add(change)) is not None:
                statement.take(self._send(call))
        while (call := statement.end()) is not None:
            statement.take(self._send(call))

    def _finish_member_removal(self, removal: Change, result: ChangeResult) -> None:
        """The guards have judged the removal. The rest is the application's, because a user who has left can't act."""
        while result.unfinished:
            (result,) = self._as_application().apply([removal])

    def _next_removal(self, key: str) -> _customers.Removal:
        try:
            return self._send(_customers.removal(self._home(key)))
        except NotFound as error:
            # A 404 about anything else, such as a wrong address, must not read as a customer who is gone.
            if error.resource != "object":
                raise
            return _customers.NOTHING_TO_REMOVE

    def _rows(self, listing: _calls.Listing[T]) -> Iterator[T]:
        cursor = None
        while True:
            page = self._send(_calls.page(listing, cursor))
            yield from page.items
            cursor = page.next
            if cursor is None:
                return

    def _send(self, call: _calls.Call[T]) -> T:
        attempts = itertools.count()
        while True:
            try:
                return self._attempt(call)
            except Invalid as refusal:
                replacement = call.for_server_that_refused(refusal)
                if replacement is None:
                    raise
                return self._send(replacement)
            except Unavailable as error:
                pause = self._session.pause_after(error, next(attempts))
                if pause is None:
                    raise
            time.sleep(pause)

    def _attempt(self, call: _calls.Call[T]) -> T:
        deadline = time.monotonic() + self._session.timeout_of(call)
        request = self._session.request(call, self._acting_for)
        content = bytearray()
        try:
            with closing(self._http.get().send(request, stream=True)) as response:
                require_response_to(request, response)
                for chunk in response.iter_raw():
                    append(content, chunk)
                    # httpx limits each wait, and not their sum.
                    if time.monotonic() > deadline:
                        raise TimeoutError
        except (httpx.TransportError, TimeoutError) as error:
            raise unreachable(error) from error
        return self._session.read(call, response, content)
