"""The client for asyncio. client.py has the same calls."""

import asyncio
import itertools
import ssl
from collections.abc import AsyncIterable, AsyncIterator, Callable, Coroutine, Generator, Iterable, Sequence
from contextlib import aclosing
from datetime import datetime
from typing import Any, NoReturn, Self, TypeVar

import httpx

from . import _calls, _catalog, _customers, _other_routes
from ._base import BaseClient, Permission
from ._calls import Privacy
from ._connections import LoopPools, PerProcess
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


class AsyncCharter(BaseClient[Permission]):
    """A client of Charter. Create one, and share it between tasks, event loops and forked processes.

    Times are in seconds.
    """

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
        self._pools = PerProcess(lambda: LoopPools(lambda: httpx.AsyncClient(**options)))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Closes the connections of this event loop, also those of the clients from `acting_for`."""
        await self._pools.get().close_of_running_loop()

    def can(
        self, user: str, permission: Permission, object: str, *, parent: str | None = None, private: Privacy = ...
    ) -> Coroutine[Any, Any, bool]:
        """Says whether the user has the permission on the object, such as `doc:42`. An outage raises `Unavailable`.

        With a `parent`, Charter need not know the object. Take both from the stored row, and never from a request.
        A `parent` needs `private`, which says whether your table marks the row as having nothing from above.
        """
        return PendingAnswer(self._can(user, permission, object, parent, private))

    async def _can(self, user: str, permission: Permission, object: str, parent: str | None, private: Privacy) -> bool:
        answers = await self.can_each(user, [(permission, object, parent, private)])
        return answers[0]

    async def require(
        self, user: str, permission: Permission, object: str, *, parent: str | None = None, private: Privacy = ...
    ) -> None:
        """Raises `Denied` unless the user has the permission on the object."""
        if not await self.can(user, permission, object, parent=parent, private=private):
            raise _calls.denial(permission)

    async def can_each(self, user: str, checks: Iterable[_calls.Check[Permission]]) -> list[bool]:
        """Answers each tuple of a permission, an object, and optionally both `parent` and `private`."""
        return [allowed for call in _calls.checks(user, checks) for allowed in await self._send(call)]

    async def filter(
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
        return await self._send(_calls.filter(user, permission, type, within, parent_types))

    async def feed(
        self,
        permission: Permission,
        *,
        type: str | None = None,
        within: str | None = None,
        start: FeedStart = "state",
        cursor: str | None = None,
    ) -> AsyncIterator[FeedPage]:
        """Yields who gains and loses the permission, after the cursor. It waits for more, and reconnects."""
        position = FeedPosition(feed_query(permission, type, within, start), cursor)
        while True:
            await asyncio.sleep(position.pause_seconds())
            try:
                page: FeedPage | None = position.advance(await self._send(position.call()))
            except CharterError as error:
                page = position.recover(error)
            if page is not None:
                yield page

    async def create(self, object: str, parent: str, *, name: str | None = None, role: str | None = None) -> None:
        """Creates an object in a container, such as `project:7`. A user who is acted for owns it, or gets `role`."""
        await self._send(_calls.create(object, parent, name, role))

    async def move(self, object: str, parent: str) -> None:
        """Moves an object to another container."""
        await self._send(_calls.move(object, parent))

    async def delete(self, object: str) -> None:
        """Deletes an object with its grants."""
        await self._send(_calls.delete(object))

    async def share(
        self,
        object: str,
        subject: str,
        *,
        role: str | None = None,
        permissions: Sequence[Permission] | None = None,
        expires_at: datetime | None = None,
    ) -> None:
        """Gives a role or permissions to a subject, such as `user:bob`, or changes the end of the same grant."""
        await self.apply([{"grant": _calls.grant_item(object, subject, role, permissions, expires_at)}])

    async def unshare(
        self, object: str, subject: str, *, role: str | None = None, permissions: Sequence[Permission] | None = None
    ) -> None:
        """Takes a role or permissions from the subject's shares, also from a share with further permissions.

        It raises `Conflict` if one of the permissions comes from a role.
        """
        await self.apply([{"grant": _calls.grant_item(object, subject, role, permissions), "remove": True}])

    async def set_role(self, object: str, subject: str, role: str, *, expires_at: datetime | None = None) -> None:
        """Makes a role the only thing that is allowed to a subject on the object itself. An owner stays the owner."""
        await self._send(_calls.set_role(object, subject, role, expires_at))

    async def remove_access(self, object: str, subject: str) -> None:
        """Revokes all that is allowed to a subject on the object itself. This is also how a user leaves a share."""
        await self._send(_calls.remove_access(object, subject))

    async def apply(
        self, changes: Iterable[Change], *, dry_run: bool = False, idempotency_key: str | None = None
    ) -> list[ChangeResult]:
        """Makes 1 to 1,000 items hold, all or none."""
        return await self._send(_calls.apply(changes, dry_run, idempotency_key))

    async def apply_guarded(
        self, permission: Permission, object: str, changes: Iterable[Change], *, dry_run: bool = False
    ) -> list[ChangeResult]:
        """Applies the items as the application, if the user who is acted for has the permission on the object."""
        return await self._send(_calls.apply_guarded(self._acting_for, permission, object, changes, dry_run))

    async def compare(
        self,
        read: Callable[[], Iterable[Change] | AsyncIterable[Change]],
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
        await self._state(statement, read)
        if statement.read_again_in_ms is None:
            return statement.result()
        await asyncio.sleep(statement.read_again_in_ms / 1000)
        repetition = statement.repetition()
        await self._state(repetition, read)
        return statement.result_with(repetition)

    async def apply_catalog(self, file: _catalog.CatalogFile, *, dry_run: bool = False) -> _catalog.CatalogResult:
        """Applies the application's types, permissions and roles. A file with an older revision changes nothing.

        `file` is a `Path`, the text of the file as YAML or JSON, or a dictionary of its members.
        """
        return await self._send(_catalog.apply(file, dry_run))

    async def catalog(self, namespace: str) -> dict[str, Any]:
        """Returns the application's catalog file as Charter has it."""
        return await self._send(_catalog.export(namespace))

    async def put_role(
        self, slug: str, permissions: Sequence[str], *, revision: int | None = None, name: str | None = None
    ) -> None:
        """Makes a role for objects have these permissions, which may include wildcards and keys of `core`.

        With a `revision`, it does nothing once the application has stated a higher revision.
        """
        await self._send(_calls.put_role(slug, permissions, revision, name))

    async def suspend_user(self, user: str) -> None:
        """Denies a user everything, until they are restored. They keep their objects, shares and groups."""
        await self._send(_calls.change_status(user, "suspend"))

    async def restore_user(self, user: str) -> None:
        """Ends the suspension of a user."""
        await self._send(_calls.change_status(user, "reactivate"))

    async def delete_user(self, external_id: str, *, heir: str | None = None) -> None:
        """Erases a user for good. Their objects go to the heir or, without one, to the application."""
        await self._send(_calls.delete_user(external_id, heir))

    def grants(self, object: str) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the grants on an object, as the API describes them."""
        return self._rows(_calls.grants(object))

    def objects(self, type: str) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the objects of a type, as the API describes them."""
        return self._rows(_calls.objects(type))

    def users(self) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the users that the integration has created, as the API describes them."""
        return self._rows(_calls.own("users"))

    def groups(self, customer: str | None = None) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the integration's own groups, or those of a customer, as the API describes them."""
        return self._rows(_calls.own("groups", None if customer is None else self._home(customer)))

    def roles(self, customer: str | None = None) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the integration's own roles, or those of a customer, as the API describes them."""
        return self._rows(_calls.own("roles", None if customer is None else self._home(customer)))

    def members(self, group: str) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the members of a group, as the API describes them."""
        return self._rows(_calls.members(group))

    def customers(self) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the application's customers, or those of which the user who is acted for is a member."""
        return self._rows(_calls.own("customers"))

    async def create_customer(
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
        await self.apply([_customers.creation(self._home(key), parent, administrator, role, name, keep_administrator)])

    async def remove_member(self, customer: str, user: str, *, heir: str) -> None:
        """Ends a user's access to a customer, revokes their shares there, and gives their objects to the heir."""
        removal = _customers.member_removal(self._home(customer), user, heir)
        (result,) = await self.apply([removal])
        await self._finish_member_removal(removal, result)

    async def remove_customer(self, key: str, *, dry_run: bool = False) -> _customers.CustomerContent:
        """Deletes a customer with their objects, groups and roles, and counts those. After an error, call it again."""
        first = step = await self._next_removal(key)
        if dry_run or first is _customers.NOTHING_TO_REMOVE:
            return first.content
        while step.more:
            await self.apply(step.changes)
            step = await self._next_removal(key)
        await self.apply([_customers.deletion(self._home(key))])
        return first.content

    def history(self, customer: str) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the changes in a customer's home that the caller may see, newest first."""
        return self._rows(_customers.history(self._home(customer)))

    async def who_can(self, permission: Permission, object: str) -> AsyncIterator[dict[str, Any]]:
        """Iterates over the users with the permission on the object. A customer's user gets none of Charter's staff."""
        cursor = None
        while True:
            page = await self._send(_calls.who_can(permission, object, cursor))
            for row in page.items:
                yield row
            cursor = page.next
            if cursor is None:
                return

    async def explain(
        self, user: str, permission: Permission, object: str, *, parent: str | None = None, private: Privacy = ...
    ) -> dict[str, Any]:
        """Returns the `decision` with its reasons and grants, as the API describes it."""
        return await self._send(_calls.explain(user, permission, object, parent, private))

    async def effective(self, user: str, object: str) -> dict[str, Any]:
        """Returns the state of each of the user's `permissions` on the object, as the API describes it."""
        return await self._send(_calls.effective(user, object))

    async def request_access(
        self,
        object: str,
        *,
        role: str | None = None,
        permissions: Sequence[Permission] | None = None,
        seconds: int | None = None,
        reason: str | None = None,
    ) -> AccessRequest:
        """Asks for a grant to the user who is acted for. It is to last `seconds` from the answer on, or without end."""
        return await self._send(_calls.request_access(object, role, permissions, seconds, reason))

    async def access_request(self, id: str) -> AccessRequest:
        """Returns an access request."""
        return await self._send(_calls.access_request(id))

    def access_requests(self, view: RequestView | None = None) -> AsyncIterator[AccessRequest]:
        """Iterates over the requests that the caller sees, newest first: all, their `own`, or those `to_answer`."""
        return self._rows(_calls.access_requests(view))

    async def grant_request(self, id: str, *, seconds: int | None = None, reason: str | None = None) -> AccessRequest:
        """Issues the grant that a request asks for, for at most `seconds`. It is refused as `share` would be."""
        return await self._send(_calls.grant_request(id, seconds, reason))

    async def decline_request(self, id: str, reason: str) -> AccessRequest:
        """Answers a request with a no. A requester who can't see the object is not told."""
        return await self._send(_calls.decline_request(id, reason))

    async def withdraw_request(self, id: str) -> AccessRequest:
        """Withdraws a pending request of the user who is acted for."""
        return await self._send(_calls.withdraw_request(id))

    async def request(self, method: _other_routes.Method, path: str, body: object = None) -> Any:  # noqa: ANN401 - JSON
        """Calls any route below `/api/v1/`, such as `objects/doc/42`, and returns its JSON, or None for a 204."""
        return await self._send(_other_routes.request(method, path, body))

    async def _state(self, statement: Statement, read: Callable[[], Iterable[Change] | AsyncIterable[Change]]) -> None:
        statement.take(await self._send(statement.begin()))
        async for change in _iterate(read()):
            if (call := statement.add(change)) is not None:
                statement.take(await self._send(call))
        while (call := statement.end()) is not None:
            statement.take(await self._send(call))

    async def _finish_member_removal(self, removal: Change, result: ChangeResult) -> None:
        """The guards have judged the removal. The rest is the application's, because a user who has left can't act."""
        while result.unfinished:
            (result,) = await self._as_application().apply([removal])

    async def _next_removal(self, key: str) -> _customers.Removal:
        try:
            return await self._send(_customers.removal(self._home(key)))
        except NotFound as error:
            # A 404 about anything else, such as a wrong address, must not read as a customer who is gone.
            if error.resource != "object":
                raise
            return _customers.NOTHING_TO_REMOVE

    async def _rows(self, listing: _calls.Listing[T]) -> AsyncIterator[T]:
        cursor = None
        while True:
            page = await self._send(_calls.page(listing, cursor))
            for item in page.items:
                yield item
            cursor = page.next
            if cursor is None:
                return

    async def _send(self, call: _calls.Call[T]) -> T:
        attempts = itertools.count()
        while True:
            try:
                return await self._attempt(call)
            except Invalid as refusal:
                replacement = call.for_server_that_refused(refusal)
                if replacement is None:
                    raise
                return await self._send(replacement)
            except Unavailable as error:
                pause = self._session.pause_after(error, next(attempts))
                if pause is None:
                    raise
            await asyncio.sleep(pause)

    async def _attempt(self, call: _calls.Call[T]) -> T:
        request = self._session.request(call, self._acting_for)
        http = await self._pools.get().of_running_loop()
        content = bytearray()
        try:
            async with (
                asyncio.timeout(self._session.timeout_of(call)),
                aclosing(await http.send(request, stream=True)) as response,
            ):
                require_response_to(request, response)
                async for chunk in response.aiter_raw():
                    append(content, chunk)
        except (httpx.TransportError, TimeoutError) as error:
            raise unreachable(error) from error
        return self._session.read(call, response, content)


async def _iterate(changes: Iterable[Change] | AsyncIterable[Change]) -> AsyncIterator[Change]:
    if isinstance(changes, AsyncIterable):
        async for change in changes:
            yield change
    else:
        for change in changes:
            yield change


class PendingAnswer(Coroutine[Any, Any, bool]):
    """A coroutine that is not true. An ordinary one is, so `if charter.can(…)` without `await` would allow all."""

    def __init__(self, answer: Coroutine[Any, Any, bool]) -> None:
        self._answer = answer

    def __bool__(self) -> NoReturn:
        self.close()
        raise TypeError("`can` of AsyncCharter needs `await`")

    def __await__(self) -> Generator[Any, None, bool]:
        return self._answer.__await__()

    def send(self, value: object) -> object:
        return self._answer.send(value)

    def throw(self, *error: Any) -> object:  # noqa: ANN401 - the overloads of `Coroutine.throw`
        return self._answer.throw(*error)

    def close(self) -> None:
        self._answer.close()
