"""Prints the readers of a feed whenever they are known to be current. Usage: subscriber.py SUBJECT NATS_URL..."""

import asyncio
import json
import sys
import time

import nats.aio.msg


async def follow(subject: str, urls: list[str]) -> None:
    async with asyncio.timeout(30) as silence, await nats.connect(urls) as connection:  # Loading may take 30 seconds.
        inbox: asyncio.Queue[nats.aio.msg.Msg] = asyncio.Queue()  # One loop reads the queue, which keeps the order.
        await connection.subscribe(f"charter-alive.{subject}", cb=inbox.put)
        await connection.jetstream().subscribe(subject, cb=inbox.put, ordered_consumer=True)
        readers: set[tuple[str, str]] = set()
        last, awaited, deadline = "", None, 0.0
        while message := await inbox.get():
            if not message.data:  # NATS can leave an empty delete marker when messages expire.
                continue
            event = json.loads(message.data)
            if event["type"] == "charter.access.alive":
                awaited, deadline = event["data"]["last"], time.monotonic() + 10
            elif event["type"] == "charter.access.reset":
                readers, last = set(), event["id"]
            elif last and event.get("previous", last) != last:
                print("not current: a message is missing", flush=True)
                last = ""  # Messages are skipped until the next reset.
            elif last:
                readers -= {(row["user_id"], row.get("object_id", "")) for row in event["data"].get("lost", [])}
                readers |= {(row["user_id"], row.get("object_id", "")) for row in event["data"].get("gained", [])}
                last = event["id"]
            if last == awaited:
                print("current:", json.dumps(sorted(readers)), flush=True)
                silence.reschedule(deadline)


while True:
    try:
        asyncio.run(follow(sys.argv[1], sys.argv[2:]))
    except (OSError, nats.errors.Error) as error:
        print("not current:", repr(error), flush=True)
        time.sleep(1)
