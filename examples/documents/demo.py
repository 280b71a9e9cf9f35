"""Starts the application with a temporary Charter, a temporary schema in DATABASE_URL, and a few documents."""

import argparse
import os
import signal
import socket
from contextlib import suppress
from pathlib import Path

import uvicorn
from fastapi import FastAPI
from fastapi.testclient import TestClient

from charter_sdk.testing import dev_server
from database import temporary_schema


def add_examples(app: FastAPI) -> None:
    with TestClient(app) as browser:

        def post(user: str, path: str, **form: str) -> str:
            browser.cookies.set("user", user)
            return browser.post(path, data=form).raise_for_status().url.path

        def write(user: str, folder: str, title: str, text: str) -> str:
            path = post(user, "/docs", title=title, folder=folder.removeprefix("/folder/"))
            return post(user, path, title=title, text=text)

        product = post("alice", "/folders", name="Product")
        board = post("alice", "/folders", name="Board")
        research = post("bob", "/folders", name="Research")
        post("alice", f"{product}/share", name="bob", role="editor")
        write("alice", board, "Salaries", "Only Alice reads this.")
        write("bob", research, "Interview notes", "Five of six teams share by folder.")
        agenda = write("alice", board, "Agenda for March", "1. Results\n2. Hiring\n3. The new office")
        post("alice", f"{agenda}/share", name="bob", role="viewer")
        roadmap = write("alice", product, "Roadmap", "Spring: comments.\nSummer: working offline.")
        post("alice", f"{roadmap}/share", name="carol", role="viewer")
        write("bob", product, "Launch checklist", "Write the announcement.\nRecord the video.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=8000, help="0 takes a free one")
    port = parser.parse_args().port
    # `charter-services` of `make example` names its database in the second variable.
    database_url = os.environ.get("DATABASE_URL") or os.environ.get("CHARTER_TEST_POSTGRES_URL")
    if not database_url:
        parser.error("set DATABASE_URL to the address of a PostgreSQL database, or run `make example`")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with (
        suppress(KeyboardInterrupt),
        socket.create_server(("127.0.0.1", port)) as listener,
        dev_server(Path(__file__).with_name("catalog.yaml")) as server,
        temporary_schema(database_url) as schema_url,
    ):
        os.environ.update(CHARTER_URL=server.url, CHARTER_TOKEN=server.token, DATABASE_URL=schema_url)
        from app import app  # It reads those variables.

        add_examples(app)
        print(f"Documents: http://127.0.0.1:{listener.getsockname()[1]}")
        print(f"Charter's dashboard: {server.url}, as {server.admin_username} with {server.admin_password}", flush=True)
        uvicorn.Server(uvicorn.Config(app, log_level="warning")).run([listener])


if __name__ == "__main__":
    main()
