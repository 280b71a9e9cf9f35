"""Keeps the connections of each process and each event loop apart.

Two processes that share a socket read each other's answers, and an event loop can't use the sockets of another loop.
"""

import asyncio
import os
from collections.abc import AsyncGenerator, Callable
from dataclasses import dataclass
from typing import Generic, TypeVar

import httpx

T = TypeVar("T")


class PerProcess(Generic[T]):
    """A value that each process creates for itself, when it first needs the value.

    It compares process ids, because a server that forks in C, such as uWSGI, may skip `os.register_at_fork`. It keeps
    the values that a process has inherited, because closing their sockets could disturb the parent.
    """

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        self._values: dict[int, T] = {}

    def get(self) -> T:
        process = os.getpid()
        if process not in self._values:
            # No lock is used, because a thread could hold it during a fork. If two threads race, the first value wins.
            self._values.setdefault(process, self._create())
        return self._values[process]


@dataclass(frozen=True)
class _LoopPool:
    http: httpx.AsyncClient
    closer: AsyncGenerator[None, None]


class LoopPools:
    """The connections of each event loop of a process."""

    def __init__(self, create: Callable[[], httpx.AsyncClient]) -> None:
        self._create = create
        self._pools: dict[asyncio.AbstractEventLoop, _LoopPool] = {}

    async def of_running_loop(self) -> httpx.AsyncClient:
        loop = asyncio.get_running_loop()
        if loop not in self._pools:
            self._forget_closed_loops()
            http = self._create()
            closer = _close_with_loop(http)
            self._pools[loop] = _LoopPool(http, closer)
            await anext(closer)
        return self._pools[loop].http

    async def close_of_running_loop(self) -> None:
        pool = self._pools.pop(asyncio.get_running_loop(), None)
        if pool is not None:
            await pool.closer.aclose()

    def _forget_closed_loops(self) -> None:
        for loop in self._pools.copy():
            if loop.is_closed():
                self._pools.pop(loop, None)


async def _close_with_loop(http: httpx.AsyncClient) -> AsyncGenerator[None, None]:
    """A loop has no hook for its end, but `asyncio.run` ends every started generator while the loop still runs."""
    try:
        yield
    finally:
        await http.aclose()
