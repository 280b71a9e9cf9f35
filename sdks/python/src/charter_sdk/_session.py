"""What the two clients share: their settings, their version, and the rules of an attempt. It sends nothing itself."""

import json
import random
import ssl
import threading
from dataclasses import dataclass, field
from typing import Any, TypeVar

import httpx

from . import _replies
from ._calls import Call, is_header_value
from .errors import CharterError, Unavailable, invalid_argument

T = TypeVar("T")

BODY_BYTES_MAX = 64 * 1024 * 1024
FIRST_PAUSE_SECONDS = 0.1


@dataclass
class Session:
    url: str
    token: str = field(repr=False)
    timeout: float
    retries: int
    max_wait: float
    allow_stale: bool
    version: int = 0
    _lock: threading.Lock = field(default_factory=threading.Lock, repr=False)

    def __post_init__(self) -> None:
        if not is_server_address(self.url):
            raise invalid_argument("url", "must be an address with http or https, and no password, query or fragment")
        if not is_header_value(self.token):
            raise invalid_argument("token", "must be printable ASCII, without spaces or a line break around it")
        if not (self.timeout > 0 and self.retries >= 0 and self.max_wait >= 0):
            raise invalid_argument("timeout", "must be above 0, and `retries` and `max_wait` at least 0")

    def http_options(self, ssl_context: ssl.SSLContext | None) -> dict[str, Any]:
        # A redirect, or a proxy of the environment, would get the token.
        return {
            "timeout": self.timeout,
            "verify": ssl_context or ssl.create_default_context(),
            "follow_redirects": False,
            "trust_env": False,
        }

    def observe(self, version: int) -> None:
        if type(version) is not int or not 0 <= version < 2**63:
            raise invalid_argument("version", "must be a number that `version` returned")
        with self._lock:
            self.version = max(self.version, version)

    def request(self, call: Call[T], acting_for: str | None) -> httpx.Request:
        headers = {
            "Authorization": f"Bearer {self.token}",
            "Accept": "application/json",
            "Accept-Encoding": "identity",
            "User-Agent": "charter-sdk-python",
            **call.headers,
        }
        if self.version:
            headers["Policy-Version-Min"] = str(self.version)
        if acting_for is not None and not call.is_question:
            headers["Charter-Acting-For"] = acting_for
        content = None
        if call.body is not None:
            headers["Content-Type"] = "application/json"
            content = json.dumps(call.body, separators=(",", ":"))
        url = f"{self.url.rstrip('/')}/api/v1/{call.path}"
        extensions = {"timeout": httpx.Timeout(self.timeout).as_dict()}
        return httpx.Request(call.method, url, headers=headers, content=content, extensions=extensions)

    def read(self, call: Call[T], response: httpx.Response, content: bytearray) -> T:
        try:
            return self._read_success(call, response, parse(content))
        except CharterError as error:
            if not response.is_success:
                error.status = response.status_code
                error.retry_after = number(response.headers.get("Retry-After"))
            raise

    def _read_success(self, call: Call[T], response: httpx.Response, body: object) -> T:
        if not response.is_success:
            raise _replies.problem(response.status_code, body)
        is_answer = call.is_question or call.method == "GET"
        if is_answer and "Policy-Stale" in response.headers and not self.allow_stale:
            raise Unavailable("stale_answer", "the server is without its database, and may miss a revocation")
        result = call.read(body)
        self.observe(number(response.headers.get("Policy-Version")) or 0)
        return result

    def pause_after(self, error: Unavailable, attempt: int) -> float | None:
        """Returns the seconds before the next attempt, or None if there is none. The first attempt is 0."""
        if attempt >= self.retries:
            return None
        if error.retry_after is not None:
            return error.retry_after if error.retry_after <= self.max_wait else None
        longest = min(FIRST_PAUSE_SECONDS * 2.0 ** min(attempt, 32), self.max_wait)
        return longest * random.uniform(0.5, 1)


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
    try:
        return json.loads(content)
    except (ValueError, RecursionError):
        raise _replies.bad_response("the response is not JSON") from None


def append(content: bytearray, chunk: bytes) -> None:
    content += chunk
    if len(content) > BODY_BYTES_MAX:
        raise _replies.bad_response("the response has more than 64 MiB")


def unreachable(cause: Exception) -> Unavailable:
    return Unavailable("unreachable", f"Charter did not answer: {type(cause).__name__} {cause}".rstrip())
