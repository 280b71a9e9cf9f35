"""The middleware that holds a response of FastAPI back until the request's commits are in effect in Charter."""

import asyncio
from contextlib import suppress

from starlette.concurrency import run_in_threadpool
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from .marks import READING_METHODS, Marks

# A dependency with `yield` commits after the response is written. A background task may run for much longer.
_LATE_COMMIT_SECONDS = 1.0


class WaitForSync:
    """Waits after each request but GET, HEAD and OPTIONS. If the wait fails, the response is still sent."""

    def __init__(self, app: ASGIApp, marks: Marks) -> None:
        self._app = app
        self._marks = marks

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http" or scope["method"] in READING_METHODS:
            await self._app(scope, receive, send)
            return
        response = _HeldResponse(self._marks, await run_in_threadpool(self._marks.begin_request), send)
        try:
            await self._app(scope, receive, response.send)
        finally:
            await response.release()


class _HeldResponse:
    def __init__(self, marks: Marks, since: int | None, send: Send) -> None:
        self._marks = marks
        self._since = since
        self._send = send
        self._held: list[Message] = []
        self._has_committed = asyncio.Event()
        self._sending: asyncio.Task[None] | None = None

    async def send(self, message: Message) -> None:
        self._sending = self._sending or asyncio.create_task(self._send_after_wait())
        if self._sending.done():
            await self._send(message)
            return
        self._held.append(message)
        # A streamed response can't be held until its end.
        if message.get("more_body"):
            await self.release()

    async def release(self) -> None:
        self._has_committed.set()
        if self._sending is not None:
            await self._sending

    async def _send_after_wait(self) -> None:
        with suppress(TimeoutError):
            await asyncio.wait_for(self._has_committed.wait(), _LATE_COMMIT_SECONDS)
        await run_in_threadpool(self._marks.end_request, self._since)
        while self._held:
            await self._send(self._held.pop(0))
