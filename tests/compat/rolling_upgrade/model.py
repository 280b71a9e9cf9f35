"""The right answers. They follow from the commands that the load sent, and never from an answer of Charter."""

from collections.abc import Iterable
from typing import NamedTuple

PERMISSION = "wiki.page.read"
USERS = ["alice", "bob", "carol"]
DOCUMENTS = [f"page:{number}" for number in range(6)]


class Share(NamedTuple):
    user: str
    document: str


class Command(NamedTuple):
    """A share was given or taken, and a server acknowledged that with this version."""

    share: Share
    gives: bool
    version: int


SHARES = [Share(user, document) for user in USERS for document in DOCUMENTS]
# The followers print their decisions about this share.
WATCHED = SHARES[0]


def shares_after(commands: Iterable[Command]) -> set[Share]:
    last = {command.share: command.gives for command in commands}
    return {share for share, gives in last.items() if gives}


def shares_at(commands_by_offset: dict[int, Command], version: int) -> set[Share]:
    return shares_after(command for offset, command in commands_by_offset.items() if offset <= version)
