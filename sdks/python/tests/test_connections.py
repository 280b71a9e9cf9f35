"""A client notices a fork, a new event loop and a dead connection."""

import asyncio
import multiprocessing
import os
import socket
import socketserver
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from select import select
from urllib.parse import urlsplit

import pytest
from asgiref.sync import async_to_sync

from charter_sdk import AsyncCharter, Charter

READ = "docs.doc.read"


@pytest.fixture(scope="module", autouse=True)
def plan_of_alice(shared):
    shared.apply({"user": {"external_id": name}} for name in ["alice", "bob"])
    shared.create("doc:plan", "folder:docs")
    shared.share("doc:plan", "user:alice", role="viewer")


@pytest.fixture(params=[Charter, AsyncCharter])
def can(request, shared_server):
    """Asks without retries, which would hide a shared connection. Each call with asyncio has a loop of its own."""
    client = request.param(shared_server.url, shared_server.token, retries=0, timeout=30)
    if request.param is Charter:
        return lambda user: client.can(user, READ, "doc:plan")
    return lambda user: asyncio.run(client.can(user, READ, "doc:plan"))


def test_forked_processes_get_their_own_answers(can):
    def ask(user):
        assert [can(user) for _ in range(50)] == [user == "alice"] * 50

    assert can("alice")
    forks = multiprocessing.get_context("fork")
    children = [forks.Process(target=ask, args=[user]) for user in ["alice", "bob"] * 2]
    for child in children:
        child.start()
    ask("bob")
    for child in children:
        child.join()
    assert [child.exitcode for child in children] == [0] * 4
    assert can("alice")


@pytest.mark.parametrize("run", [lambda ask: asyncio.run(ask()), lambda ask: async_to_sync(ask)()])
def test_each_new_event_loop_works_and_leaves_no_socket(shared_server, run):
    client = AsyncCharter(shared_server.url, shared_server.token, retries=0, timeout=30)

    async def ask():
        return await client.can("alice", READ, "doc:plan")

    assert run(ask)
    open_files = len(os.listdir("/dev/fd"))
    assert all(run(ask) for _ in range(20))
    assert len(os.listdir("/dev/fd")) <= open_files


class Relay(socketserver.ThreadingTCPServer):
    """Passes bytes to the server, except on the connections in `dead`, which stay open and silent."""

    daemon_threads = True

    def __init__(self, url, connections):
        super().__init__(("127.0.0.1", 0), None)
        self.upstream = ("127.0.0.1", urlsplit(url).port)
        self.all_connected = threading.Event()
        self.connections = connections
        self.accepted = []
        self.dead = []

    def finish_request(self, client, _):
        self.accepted.append(client)
        if len(self.accepted) == self.connections:
            self.all_connected.set()
        # No request is answered before then, so that the client can't use a connection twice.
        self.all_connected.wait(30)
        with socket.create_connection(self.upstream) as server, suppress(ConnectionError):
            while data := (source := select([client, server], [], [])[0][0]).recv(65536):
                if client not in self.dead:
                    (server if source is client else client).sendall(data)


def test_retry_gets_none_of_the_connections_that_died_together(shared_server):
    with Relay(shared_server.url, connections=4) as relay, ThreadPoolExecutor(5) as threads:
        threads.submit(relay.serve_forever, 0.05)
        try:
            url = f"http://127.0.0.1:{relay.server_address[1]}"
            with Charter(url, shared_server.token, timeout=1.5, retries=1) as client:
                assert all(threads.map(lambda _: client.can("alice", READ, "doc:plan"), range(4)))
                relay.dead = list(relay.accepted)
                assert client.can("alice", READ, "doc:plan")
        finally:
            relay.shutdown()
