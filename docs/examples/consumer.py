"""Prints each event of a Charter log, in order and verified. ../integrate/stream.md explains the rules that it follows.

It reads CHARTER_SERVER, CHARTER_TOKEN and CHARTER_NATS_URL, and keeps its position in position.json.
"""

import argparse
import asyncio
import hashlib
import json
import math
import os
import struct
import sys
import time
import urllib.request
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, NamedTuple, Protocol
from uuid import UUID

import nats
from nats.js.api import AckPolicy, DeliverPolicy

Event = dict[str, Any]

POSITION_FILE = Path("position.json")
CONFIRM_EVERY_SECONDS = 3
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
ACTOR_KINDS = {"user": 1, "service": 2, "module": 3, "system": 4}
VIAS = {"api": 1, "cli": 2, "module": 3, "import": 4, "system": 5}


class Position(NamedTuple):
    """The last event that was handled."""

    log_id: str
    offset: int
    hash: str


class Handler(Protocol):
    def position(self) -> Position | None: ...

    def handle(self, command: list[Event], position: Position) -> None: ...


class Printer:
    def position(self) -> Position | None:
        return Position(**json.loads(POSITION_FILE.read_text())) if POSITION_FILE.exists() else None

    def handle(self, command: list[Event], position: Position) -> None:
        """Put your own work here. It gets all events of one command, and after a crash it may get them again."""
        for event in command:
            print(json.dumps(event), flush=True)
        draft = POSITION_FILE.with_suffix(".new")
        draft.write_text(json.dumps(position._asdict()))
        draft.replace(POSITION_FILE)


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def sized(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def encode_actor(actor: dict[str, str]) -> bytes:
    kind = bytes([ACTOR_KINDS[actor["kind"]]])
    if actor["kind"] == "system":
        return kind + b"\0"
    name = actor["id"].encode() if actor["kind"] == "module" else UUID(actor["id"]).bytes
    return kind + b"\1" + sized(name)


def event_hash(log_id: UUID, event: Event, payload: bytes) -> str:
    microseconds = (datetime.fromisoformat(event["recorded_at"]) - EPOCH) // timedelta(microseconds=1)
    record = [
        b"\1",
        log_id.bytes,
        struct.pack(">Q", event["offset"]),
        UUID(event["event_id"]).bytes,
        UUID(event["command_id"]).bytes,
        struct.pack(">II", event["command_index"], event["command_size"]),
        sized(event["type"].encode()),
        struct.pack(">Hq", event["schema"], microseconds),
        encode_actor(event["actor"]),
        bytes([VIAS[event["via"]]]),
        b"\1" + sized(event["request_id"].encode()) if "request_id" in event else b"\0",
        b"\1" + sha256(event["reason"].encode()) if "reason" in event else b"\0",
        sha256(payload),
        bytes.fromhex(event["prev_hash"]),
    ]
    return sha256(b"\0" + b"".join(record)).hex()


def parse(log_id: UUID, body: bytes) -> Event:
    """Returns the event of a message or of a line, if it has the hash that it claims."""
    text = body.decode()
    event: Event = json.loads(text)
    # The hash covers the payload as it was sent. Writing it as JSON again could give other bytes.
    start = text.index(',"payload":') + len(',"payload":')
    event["payload"], end = json.JSONDecoder().raw_decode(text, start)
    if event_hash(log_id, event, text[start:end].encode()) != event["hash"]:
        raise ValueError(f"event {event['offset']} has another hash than its content")
    return event


def get(path: str, version_min: int = 0) -> bytes:
    server = os.environ.get("CHARTER_SERVER", "http://127.0.0.1:7400")
    headers = {"Authorization": f"Bearer {os.environ['CHARTER_TOKEN']}", "Policy-Version-Min": str(version_min)}
    with urllib.request.urlopen(urllib.request.Request(f"{server}/api/v1{path}", headers=headers), timeout=30) as reply:
        return bytes(reply.read())


class Consumer:
    def __init__(self, handler: Handler) -> None:
        self.handler = handler
        self.log_id = UUID(json.loads(get("/log"))["log_id"])
        self.offset = 0
        self.hash = "00" * 32
        self.command: list[Event] = []
        if saved := handler.position():
            if UUID(saved.log_id) != self.log_id:
                sys.exit("the server has another log than the one that was read before")
            self.offset = saved.offset
            self.hash = saved.hash

    def accept(self, event: Event) -> None:
        if event["offset"] <= self.offset:
            return
        if event["offset"] != self.offset + 1 or event["prev_hash"] != self.hash:
            raise ValueError(f"event {event['offset']} does not follow event {self.offset}")
        self.offset = event["offset"]
        self.hash = event["hash"]
        self.command.append(event)

    def finish_command(self) -> None:
        if not self.command or len(self.command) < self.command[0]["command_size"]:
            return
        self.handler.handle(self.command, Position(str(self.log_id), self.offset, self.hash))
        self.command = []

    def read_message(self, body: bytes) -> None:
        try:
            self.accept(parse(self.log_id, body))
        except Exception as fault:  # The message is untrusted, so it can fail in any way.
            print(f"{fault}: reading from the server", file=sys.stderr)
            self.read_from_server()
        self.finish_command()

    def read_from_server(self) -> None:
        """Confirms that the log has the last event that was read, and reads the rest of the log."""
        while True:
            page = get(f"/events?after={max(self.offset - 1, 0)}", version_min=self.offset)
            events = [parse(self.log_id, line) for line in page.splitlines()]
            if self.offset > 0 and events.pop(0)["hash"] != self.hash:
                sys.exit(f"the log has another history at offset {self.offset}")
            if not events:
                return
            for event in events:
                self.accept(event)
                self.finish_command()


async def follow(handler: Handler, until: float) -> None:
    consumer = Consumer(handler)
    stream = f"CHARTER_{consumer.log_id.hex}"
    async with await nats.connect(os.environ["CHARTER_NATS_URL"]) as connection:
        jetstream = connection.jetstream()
        created = await jetstream.add_consumer(
            stream,
            deliver_policy=DeliverPolicy.BY_START_SEQUENCE,
            opt_start_seq=consumer.offset + 1,
            ack_policy=AckPolicy.NONE,
            inactive_threshold=60,
        )
        messages = await jetstream.pull_subscribe_bind(created.name, stream)
        confirmed_at = time.monotonic()
        while consumer.offset < until or consumer.command:
            try:
                fetched = await messages.fetch(timeout=1)
            except TimeoutError:
                fetched = []
            for message in fetched:
                consumer.read_message(message.data)
            if time.monotonic() - confirmed_at > CONFIRM_EVERY_SECONDS:
                consumer.read_from_server()
                confirmed_at = time.monotonic()


def run(handler: Handler) -> None:
    parser = argparse.ArgumentParser(description=sys.modules["__main__"].__doc__)
    parser.add_argument("--until", type=int, default=math.inf, metavar="OFFSET", help="end after this event")
    asyncio.run(follow(handler, parser.parse_args().until))


if __name__ == "__main__":
    run(Printer())
