"""Guards the routes of a FastAPI application."""

import inspect
import logging
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from http import HTTPStatus
from typing import Annotated, Generic, Literal

from fastapi import Depends, FastAPI, HTTPException, Request, Response, params
from fastapi.concurrency import run_in_threadpool

from ._asgi_middleware import WaitForSync
from ._base import Permission
from ._calls import Privacy
from .async_client import AsyncCharter
from .client import Charter
from .errors import CharterError, Conflict, Denied, Invalid, NotFound, Unavailable

__all__ = ["Guard", "StoredRow", "WaitForSync", "handle_errors"]

_logger = logging.getLogger("charter_sdk")

_STATUS_BY_ERROR: dict[type[Exception], int] = {
    Invalid: 400,
    Denied: 403,
    NotFound: 404,
    Conflict: 409,
    Unavailable: 503,
}


@dataclass(frozen=True)
class StoredRow:
    """A row of your database, such as `task:7` in `project:2`. Build the members from the row's columns.

    A parent from the URL would let a user name their own project. An id from the URL may be spelled `007`, which
    Charter would not recognise as the private `task:7`.

    `private` says whether your table marks the row as having nothing from above. Pass False if it has no such column.
    """

    object: str
    parent: str
    private: bool | None


class Guard(Generic[Permission]):
    """Makes the dependencies that guard routes.

    `charter` is a client, or a dependency that returns one. `user` is a dependency that returns the signed-in user.
    """

    def __init__(
        self,
        charter: Charter[Permission]
        | AsyncCharter[Permission]
        | Callable[..., Charter[Permission] | AsyncCharter[Permission]],
        *,
        user: Callable[..., str | Awaitable[str | None] | None],
    ) -> None:
        async def given_client() -> object:
            return charter

        async def signed_in_user(name: Annotated[str | None, Depends(user)]) -> str:
            if name is None or name == "":
                raise HTTPException(401)
            return name

        self._client = charter if callable(charter) else given_client
        self._user = signed_in_user

    def require(self, permission: Permission, object: str, *, status: Literal[403, 404] = 403) -> params.Depends:
        """Returns a dependency that lets only a user with the permission pass.

        `object` names parameters of the route's path, as in `doc:{id}`. A denial and a missing object look alike:
        both get `status`.
        """

        async def check(
            request: Request,
            charter: Annotated[Charter[Permission] | AsyncCharter[Permission], Depends(self._client)],
            user: Annotated[str, Depends(self._user)],
        ) -> None:
            if not await _is_allowed(charter, user, permission, object.format_map(request.path_params), None):
                raise _denial(permission, status)

        return params.Depends(check)

    def require_row(
        self,
        permission: Permission,
        load: Callable[..., StoredRow | Awaitable[StoredRow | None] | None],
        *,
        status: Literal[403, 404] = 403,
    ) -> params.Depends:
        """Returns the same as `require` for a row that Charter need not know.

        `load` is a dependency that reads the row from your database. It returns None if there is no such row.
        """

        async def check(
            charter: Annotated[Charter[Permission] | AsyncCharter[Permission], Depends(self._client)],
            user: Annotated[str, Depends(self._user)],
            row: Annotated[StoredRow | None, Depends(load)],
        ) -> None:
            if row is None:
                raise _denial(permission, status)
            if not await _is_allowed(charter, user, permission, row.object, row.parent, row.private):
                raise _denial(permission, status)

        return params.Depends(check)


async def _is_allowed(
    charter: Charter[Permission] | AsyncCharter[Permission],
    user: str,
    permission: Permission,
    object: str,
    parent: str | None = None,
    private: Privacy = ...,
) -> bool:
    try:
        if isinstance(charter, AsyncCharter):
            return await charter.can(user, permission, object, parent=parent, private=private)
        return await run_in_threadpool(charter.can, user, permission, object, parent=parent, private=private)
    except NotFound:
        # A user whom Charter doesn't know has no permission.
        return False
    except (Denied, Unavailable) as error:
        raise _response_to(error) from error
    except Invalid as error:
        if error.code == "invalid_argument":
            raise _response_to(error) from error
        # A mistyped permission is not the user's fault, so `handle_errors` must not make it a 400.
        raise RuntimeError(f"Charter refused the guard's check: {error}") from error


def _denial(permission: str, status: int) -> HTTPException:
    return HTTPException(
        status, {"code": "denied", "missing": [permission]} if status == HTTPStatus.FORBIDDEN else None
    )


def handle_errors(app: FastAPI) -> None:
    """Answers `Invalid`, `Denied`, `NotFound`, `Conflict` and `Unavailable` with 400, 403, 404, 409 and 503.

    `Unauthenticated` is a fault of the application, and stays 500.
    """

    async def respond(request: Request, error: Exception) -> Response:
        assert isinstance(error, CharterError)
        refusal = _response_to(error)
        # The application's handler of `HTTPException` writes the response, as it does for a guard.
        keys = [refusal.status_code, *HTTPException.__mro__]
        handler = next(app.exception_handlers[key] for key in keys if key in app.exception_handlers)
        response = handler(request, refusal)
        return await response if inspect.isawaitable(response) else response

    for kind in _STATUS_BY_ERROR:
        app.add_exception_handler(kind, respond)


def _response_to(error: CharterError) -> HTTPException:
    if isinstance(error, Unavailable):
        _logger.warning("A request got 503: %s", error)
        return HTTPException(503, {"code": "unavailable"}, {"Retry-After": str(int(error.retry_after or 1))})
    return HTTPException(_STATUS_BY_ERROR[type(error)], {"code": error.code, "missing": error.missing})
