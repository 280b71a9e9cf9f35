"""What the two clients share: their settings, their version, and the rules of an attempt. It sends nothing itself."""

import json
import math
import random
import ssl
import threading
from dataclasses import dataclass, field
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from http import HTTPStatus
from typing import Any, TypeVar
from uuid import uuid4

import httpx

from . import _replies
from ._calls import Call, is_header_value
from ._connections import PerProcess
from .errors import CharterError, Unavailable, invalid_argument

T = TypeVar("T")

BODY_BYTES_MAX = 64 * 1024 * 1024
FIRST_PAUSE_SECONDS = 0.1
ECHO = "Charter-Echo"
REQUEST_ID = "X-Request-ID"


@dataclass
class Session:
    url: str
    token: str = field(repr=False)
    timeout: float
    retries: int
    max_wait: float
    allow_stale: bool
    version: int = 0
    _lock: PerProcess[threading.Lock] = field(default_factory=lambda: PerProcess(threading.Lock), repr=False)

    def __post_init__(self) -> None:
        if not is_server_address(self.url):
            raise invalid_argument("url", "must be an address with http or https, and no password, query or fragment")
        if not is_header_value(self.token):
            raise invalid_argument("token", "must be printable ASCII, without spaces or a line break around it")
        if not (self.timeout > 0 and self.retries >= 0 and self.max_wait >= 0):
            raise invalid_argument("timeout", "must be above 0, and `retries` and `max_wait` at least 0")

    def http_options(self, ssl_context: ssl.SSLContext | None) -> dict[str, Any]:
        return {
            "timeout": self.timeout,
            # When an attempt has timed out on a dead connection, the other idle connections have expired by then.
            "limits": httpx.Limits(max_connections=100, max_keepalive_connections=20, keepalive_expiry=self.timeout),
            "verify": ssl_context or ssl.create_default_context(),
            # A redirect, or a proxy of the environment, would get the token.
            "follow_redirects": False,
            "trust_env": False,
        }

    def observe(self, version: int) -> None:
        if type(version) is not int or not 0 <= version < 2**63:
            raise invalid_argument("version", "must be a number that `version` returned")
        with self._lock.get():
            self.version = max(self.version, version)

    def timeout_of(self, call: Call[T]) -> float:
        return self.timeout + (call.feed_wait_seconds or 0)

    def request(self, call: Call[T], acting_for: str | None) -> httpx.Request:
        request_id = uuid4().hex
        headers = {
            "Authorization": f"Bearer {self.token}",
            "Accept": "application/json",
            "Accept-Encoding": "identity",
            "User-Agent": "charter-sdk-python",
            ECHO: request_id,
            REQUEST_ID: request_id,
            **call.headers,
        }
        # The feed has its cursor instead. After a restore, a version would hide the news that the history was replaced.
        if self.version and call.feed_wait_seconds is None:
            headers["Policy-Version-Min"] = str(self.version)
        if acting_for is not None and not call.is_applications_own:
            headers["Charter-Acting-For"] = acting_for
        content = None
        if call.body is not None:
            headers["Content-Type"] = "application/json"
            content = json.dumps(call.body, separators=(",", ":"))
        url = f"{self.url.rstrip('/')}/api/v1/{call.path}"
        extensions = {"timeout": httpx.Timeout(self.timeout_of(call)).as_dict()}
        return httpx.Request(call.method, url, headers=headers, content=content, extensions=extensions)

    def read(self, call: Call[T], response: httpx.Response, content: bytearray) -> T:
        try:
            body = _replies.NO_CONTENT if response.status_code == HTTPStatus.NO_CONTENT else parse(content)
            return self._read_success(call, response, body)
        except CharterError as error:
            add_status(error, response)
            raise

    def _read_success(self, call: Call[T], response: httpx.Response, body: object) -> T:
        if not response.is_success:
            raise _replies.problem(response.status_code, body)
        is_answer = call.may_be_answer or "Idempotency-Key" not in call.headers
        if is_answer and "Policy-Stale" in response.headers and not self.allow_stale:
            raise Unavailable("stale_answer", "the server is without its database, and may miss a revocation")
        result = call.read(body)
        self.observe(number(response.headers.get("Policy-Version")) or 0)
        return result

    def pause_after(self, error: Unavailable, attempt: int) -> float | None:
        """Returns the seconds before the next attempt, or None if there is none. The first attempt is 0."""
        # A proxy that finds the request too large would refuse it again.
        if attempt >= self.retries or error.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE:
            return None
        if error.retry_after is not None:
            return error.retry_after if error.retry_after <= self.max_wait else None
        longest = min(FIRST_PAUSE_SECONDS * 2.0 ** min(attempt, 32), self.max_wait)
        return longest * random.uniform(0.5, 1)


def require_response_to(request: httpx.Request, response: httpx.Response) -> None:
    """Refuses the response to another request. Its body is not read, so its connection is not used again."""
    if response.headers.get(ECHO) != request.headers[ECHO]:
        error = _replies.bad_response(
            f"the response has the status {response.status_code}, but not the request's {ECHO}: "
            "a proxy has responded in Charter's place, or does not pass that header unchanged"
        )
        add_status(error, response)
        raise error


def add_status(error: CharterError, response: httpx.Response) -> None:
    if not response.is_success:
        error.status = response.status_code
        error.retry_after = seconds_to_wait(response.headers.get("Retry-After"))


def seconds_to_wait(header: str | None) -> int | None:
    """Reads `Retry-After`, which is a number of seconds or a date. A date that has passed counts as no header."""
    if (seconds := number(header)) is not None:
        return seconds
    try:
        date = parsedate_to_datetime(header or "")
    except (ValueError, OverflowError):
        return None
    remaining = date.replace(tzinfo=date.tzinfo or UTC) - datetime.now(UTC)
    return math.ceil(remaining.total_seconds()) if remaining.total_seconds() > 0 else None


def is_server_address(text: str) -> bool:
    try:
        url = httpx.URL(text)
    except (httpx.InvalidURL, TypeError):
        return False
    is_plain = not url.userinfo and "?" not in text and "#" not in text
    return url.scheme in ("http", "https") and bool(url.host) and is_plain


def number(header: str | None) -> int | None:
    return int(header) if header and header.isascii() and header.isdigit() and len(header) <= 18 else None


def parse(content: bytearray) -> object:
    """Returns None for a body that is no JSON, which every reader then refuses."""
    try:
        return json.loads(content)
    except (ValueError, RecursionError):
        return None


def append(content: bytearray, chunk: bytes) -> None:
    content += chunk
    if len(content) > BODY_BYTES_MAX:
        raise _replies.bad_response("the response has more than 64 MiB")


def unreachable(cause: Exception) -> Unavailable:
    return Unavailable("unreachable", f"Charter did not answer: {type(cause).__name__} {cause}".rstrip())
