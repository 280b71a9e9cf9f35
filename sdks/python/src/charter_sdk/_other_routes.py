"""The request of `request`, which reaches the routes that have no call of their own."""

from typing import Literal, get_args
from urllib.parse import unquote

from ._calls import ANY_VERSION, Call, change_headers, is_header_value
from ._replies import NO_CONTENT, bad_response
from .errors import invalid_argument

Method = Literal["GET", "POST", "PUT", "PATCH", "DELETE"]


def request(method: Method, path: str, body: object) -> Call[object]:
    if method not in get_args(Method):
        raise invalid_argument("method", "must be `GET`, `POST`, `PUT`, `PATCH` or `DELETE`")
    if method == "GET" and body is not None:
        raise invalid_argument("body", "a `GET` has no body")
    return Call(method, _path_inside_api(path), body, _read, _headers_of(method), may_be_answer=True)


def _path_inside_api(path: str) -> str:
    if not is_header_value(path) or any(character in path for character in " #\\"):
        raise invalid_argument(
            "path", "must be printable ASCII without spaces, `#` and `\\`, so percent-encode its ids"
        )
    relative_path = path.removeprefix("/")
    route, _, _ = relative_path.partition("?")
    if any(unquote(segment) in ("", ".", "..") for segment in route.split("/")):
        raise invalid_argument("path", "must be what follows `/api/v1/`, and no segment can be empty, `.` or `..`")
    return relative_path


def _headers_of(method: Method) -> dict[str, str]:
    if method == "GET":
        return {}
    # With `If-Match`, a `PUT` could not create anything.
    return change_headers() if method == "PUT" else change_headers() | ANY_VERSION


def _read(body: object) -> object:
    if body is None:
        raise bad_response("the response is not JSON")
    return None if body is NO_CONTENT else body
