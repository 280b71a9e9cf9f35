"""A chat room. Each name is a room of its own, with its history in its own database.

A WebSocket gets the history, and then every new message. `GET` returns the history, and `POST` adds a message.
Messages are deleted after KEEP_SECONDS (a day by default). The actor `counter/messages` counts those of all rooms.
"""

# Import everything here: a component has no files to import from later.
import json

import wit_world
from componentize_py_types import Err
from wit_world.imports import actors, alarm, env, host, sockets, storage, types

HISTORY_MESSAGES_MAX = 100
MESSAGE_BYTES_MAX = 2000
PROTOCOL = "chat"
REFUSAL = f"A message is a text of 1 to {MESSAGE_BYTES_MAX} bytes."


# componentize-py looks for a class of this name. Nothing is kept in it, because a room can sleep or move at any time.
class WitWorld(wit_world.WitWorld):
    def on_init(self) -> None:
        storage.execute("CREATE TABLE IF NOT EXISTS messages (id INTEGER PRIMARY KEY, at INTEGER, json TEXT)", [])

    def fetch(self, caller: types.Caller, request: types.Request) -> types.Response:
        if request.method == "GET":
            return respond(200, f"[{','.join(history())}]")
        if request.method != "POST":
            return respond(405, json.dumps({"error": "Use GET, POST or a WebSocket."}))
        text = request.body.decode(errors="replace")
        if not is_message(text):
            return respond(400, json.dumps({"error": REFUSAL}))
        return respond(201, publish(caller, text))

    def on_socket_open(self, socket: str, caller: types.Caller, request: types.Request) -> types.Response | None:
        for message in history():
            sockets.send(socket, types.Message_Text(message))
        if PROTOCOL in offered_protocols(request):
            return types.Response(101, [("sec-websocket-protocol", PROTOCOL)], b"")
        return None  # This accepts it too. Any response but 101 would refuse it.

    def on_socket_message(self, socket: str, caller: types.Caller, message: types.Message) -> None:
        if isinstance(message, types.Message_Text) and is_message(message.value):
            publish(caller, message.value)
        else:
            sockets.close(socket, 4000, REFUSAL)

    def on_socket_close(self, socket: str) -> None:
        """There is nothing to forget: the node keeps the list of sockets."""

    def on_alarm(self) -> None:
        # An alarm can run twice, which does no harm here.
        expired = storage.Value_Integer(host.now() - keep_milliseconds())
        storage.execute("DELETE FROM messages WHERE at <= ?", [expired])
        schedule_pruning()


def offered_protocols(request: types.Request) -> list[str]:
    lists = [value for name, value in request.headers if name == "sec-websocket-protocol"]
    return [protocol.strip() for protocol in ",".join(lists).split(",")]


def is_message(text: str) -> bool:
    return 0 < len(text.encode()) <= MESSAGE_BYTES_MAX


def publish(caller: types.Caller, text: str) -> str:
    """Stores a message and sends it to everyone. The node sends nothing before it is stored."""
    now = host.now()  # `time.time()` would need WASI.
    message = json.dumps({"at": now, "author": author(caller), "text": text})
    values: list[storage.Value] = [storage.Value_Integer(now), storage.Value_Text(message)]
    storage.execute("INSERT INTO messages (at, json) VALUES (?, ?)", values)
    for socket in sockets.all():
        sockets.send(socket, types.Message_Text(message))
    schedule_pruning()
    count_message()
    return message


def author(caller: types.Caller) -> str:
    """The node sets the caller. It is a user if the class has a rule such as `permission:chat.room.join`."""
    match caller:
        case types.Caller_User(user):
            return user.username
        case types.Caller_Actor(address):
            return f"{address.class_}/{address.name}"
        case types.Caller_Anonymous():
            return "anonymous"


def history() -> list[str]:
    """Returns the latest messages as JSON, the oldest first."""
    limit = storage.Value_Integer(HISTORY_MESSAGES_MAX)
    rows = storage.query("SELECT json FROM messages ORDER BY id DESC LIMIT ?", [limit]).rows
    return [value.value for [value] in reversed(rows) if isinstance(value, storage.Value_Text)]


def keep_milliseconds() -> int:
    return 1000 * int(env.get("KEEP_SECONDS") or 24 * 60 * 60)


def schedule_pruning() -> None:
    """Sets the alarm to when the oldest message expires. An empty room needs none."""
    [[oldest]] = storage.query("SELECT min(at) FROM messages", []).rows
    alarm.set(oldest.value + keep_milliseconds() if isinstance(oldest, storage.Value_Integer) else None)


def count_message() -> None:
    """A call reaches the counter even if its class is `internal`. The chat goes on if the counter fails."""
    try:
        actors.call(types.Address("counter", "messages"), types.Request("POST", "/", [], b""))
    except Err as error:
        host.log(f"the message was not counted: {error.value}")


def respond(status: int, body: str) -> types.Response:
    return types.Response(status, [("content-type", "application/json")], body.encode())
