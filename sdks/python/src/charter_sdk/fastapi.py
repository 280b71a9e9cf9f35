"""Guards the routes of a FastAPI application."""

import inspect
import logging
from collections.abc import Awaitable, Callable
from http import HTTPStatus
from typing import Annotated, Generic, Literal

from fastapi import Depends, FastAPI, HTTPException, Request, Response, params
from fastapi.concurrency import run_in_threadpool

from ._base import Permission
from .async_client import AsyncCharter
from .client import Charter
from .errors import CharterError, Conflict, Denied, Invalid, NotFound, Unavailable

_logger = logging.getLogger("charter_sdk")

_STATUS_BY_ERROR: dict[type[Exception], int] = {
    Invalid: 400,
    Denied: 403,
    NotFound: 404,
    Conflict: 409,
    Unavailable: 503,
}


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

        self._client = charter if callable(charter) else given_client
        self._user = user

    def require(self, permission: Permission, object: str, *, status: Literal[403, 404] = 403) -> params.Depends:
        """Returns a dependency that lets only a user with the permission pass.

        `object` names parameters of the route's path, as in `doc:{id}`. A denial and a missing object look alike:
        both get `status`.
        """
        denial = {"code": "denied", "missing": [permission]} if status == HTTPStatus.FORBIDDEN.value else None

        async def check(
            request: Request,
            charter: Annotated[Charter[Permission] | AsyncCharter[Permission], Depends(self._client)],
            user: Annotated[str | None, Depends(self._user)],
        ) -> None:
            if user is None or user == "":
                raise HTTPException(401)
            reference = object.format_map(request.path_params)
            try:
                if isinstance(charter, AsyncCharter):
                    await charter.require(user, permission, reference)
                else:
                    await run_in_threadpool(charter.require, user, permission, reference)
            except NotFound as error:
                # A user whom Charter doesn't know has no permission.
                raise HTTPException(status, denial) from error
            except Denied as error:
                raise (HTTPException(status, denial) if error.code == "denied" else _response_to(error)) from error
            except Unavailable as error:
                raise _response_to(error) from error
            except Invalid as error:
                if error.code == "invalid_argument":
                    raise _response_to(error) from error
                # A mistyped permission is not the user's fault, so `handle_errors` must not make it a 400.
                raise RuntimeError(f"Charter refused the guard's check: {error}") from error

        return params.Depends(check)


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
