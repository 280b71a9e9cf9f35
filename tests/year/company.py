"""What all jobs share: the servers, the model, and what the company knows of its own people and credentials."""

import itertools
import random
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import TypeVar

from charter_sdk import Change, Charter

from api import Api, Json
from consumers import Feeder, Publisher, SearchIndex, StreamConsumer, Subscriber
from history import History
from ledger import Ledger
from model import BEGINNING, Model, Object
from processes import Server
from tracker_tables import TrackerTables

T = TypeVar("T")

# A sign-in counts as a proof for five minutes.
SESSION_SECONDS = 240
DEPARTMENTS = ["engineering", "sales", "finance"]
FOUNDER = "ada"
SUCCESSOR = "ben"
APPLICATION = "docs"
TRACKER = "tracker"
DIRECTORY = "directory"
AUDITOR = "auditor"
HELP_DESK = "help-desk"
ESCALATION_GROUPS = ["on-call", "leads"]


@dataclass
class Employee:
    """An employee as the directory knows them. Their key in `Company.staff` is their external id."""

    login_name: str
    display_name: str
    department: str


@dataclass(frozen=True)
class Programs:
    old: str
    new: str


class Company:
    def __init__(self, stack: ExitStack, servers: list[Server], programs: Programs, seed: int) -> None:
        self.servers = servers
        self.programs = programs
        self.folder: Path = servers[0].folder.parent
        # No choice may depend on a time or on an answer of Charter, so that a seed repeats the same jobs.
        self.choices = random.Random(seed)
        self.api = Api(stack, servers, seed)
        self.model = Model()
        self.history = History()
        self.ledger = Ledger()
        self.founded_at = BEGINNING
        # This user has sent the last command.
        self.author = FOUNDER
        # The auditor has kept the key of the log since the founding.
        self.log_key = ""
        self.index = SearchIndex(stack, self.folder / "index", servers[0])
        self.stream = StreamConsumer(stack, self.folder / "stream", servers[1])
        self.publisher = Publisher(stack, self.folder / "publisher", servers[1], programs.new)
        self.subscriber = Subscriber(stack, self.folder / "subscriber", servers[1], self.publisher.subject)
        self.tracker = TrackerTables(stack, self.folder / "tracker.db")
        self.feeder = Feeder(stack, self.folder / "feeder", servers[0], programs.new, self.tracker.file)
        # The operator restores with this program.
        self.restorer = programs.new
        self.is_upgraded = False
        self.administrator = FOUNDER
        # These are Charter's ids for the names in the model.
        self.ids: dict[str, str] = {}
        # These are all accounts that were ever created, in their order.
        self.users: list[str] = []
        self.customers_users: set[str] = set()
        # The directory has deleted these employees, and the application has erased these users.
        self.deleted: set[str] = set()
        self.erased: set[str] = set()
        # The documents for which each colleague has asked in vain.
        self.declined: dict[str, set[str]] = {}
        self.staff: dict[str, Employee] = {}
        self.heads: dict[str, str] = {}
        self.on_leave: list[str] = []
        # The directory has deleted these employees, and nobody has offboarded them.
        self.may_return: list[str] = []
        # Each customer has an administrator.
        self.customers: dict[str, str] = {}
        self.passwords: dict[str, str] = {}
        self.tokens: dict[str, str] = {}
        self.sessions: dict[str, str] = {}
        self._signed_in_at: dict[str, float] = {}
        # These are the secrets that leavers have taken with them, by their description.
        self.taken_secrets: dict[str, str] = {}
        self.taken_passwords: dict[str, str] = {}
        self.taken_links: list[str] = []
        self.evidence: dict[str, Json] = {}
        self.month_ends: list[datetime] = []
        self.counts: Counter[str] = Counter()
        self._numbers = itertools.count(1)

    def new_name(self, prefix: str) -> str:
        return f"{prefix}{next(self._numbers)}"

    def add_user(self, user: str, identifier: str) -> None:
        self.users.append(user)
        self.ids[user] = identifier

    def names(self) -> dict[str, str]:
        return {identifier: name for name, identifier in self.ids.items()}

    def reference(self, name: str) -> str:
        """Names an object by its id, which works for every caller and after the object's deletion."""
        return f"{name.partition(':')[0]}:{self.ids[name]}"

    def employees(self) -> list[str]:
        """Returns the staff who are at work, apart from the heads of departments."""
        return [user for user in self.staff if user in self.model.active and user not in self.heads.values()]

    def is_staff_group(self, group: str) -> bool:
        return group in DEPARTMENTS or group in ESCALATION_GROUPS

    def login_name(self, person: str) -> str:
        return self.staff[person].login_name if person in self.staff else person

    def secret_of(self, user: str) -> str:
        """A service has a token, and a person signs in when they need a session with a fresh proof."""
        if user in self.tokens:
            return self.tokens[user]
        if user not in self.sessions or time.monotonic() - self._signed_in_at[user] > SESSION_SECONDS:
            self._signed_in_at[user] = time.monotonic()
            body = {"username": self.login_name(user), "password": self.passwords[user]}
            self.sessions[user] = self.api.send(None, "POST /api/v1/session", body)["secret"]
        return self.sessions[user]

    def send(self, user: str, request: str, body: object = None) -> Json:
        """Sends a request such as `POST grants` with the user's credential. A refusal fails the year."""
        if not request.startswith("GET "):
            self.author = user
        return self.api.send(self.secret_of(user), request.replace(" ", " /api/v1/"), body)

    def administer(self, request: str, body: object = None) -> Json:
        return self.send(self.administrator, request, body)

    def issue_token(self, issuer: str, service: str) -> None:
        body = {"name": self.new_name("token-"), "password": self.passwords[issuer]}
        self.tokens[service] = self.send(issuer, f"POST users/{self.ids[service]}/tokens", body)["secret"]

    def application(self, call: Callable[[Charter], T], acting_for: str | None = None) -> T:
        token = self.tokens[APPLICATION]
        self.author = acting_for or APPLICATION
        return self.api.with_sdk(token, lambda client: call(client.acting_for(acting_for) if acting_for else client))

    def apply(self, changes: list[Change], acting_for: str | None = None) -> list[str]:
        """Returns the id of each item, or an empty text if an item has none."""
        return [result.id or "" for result in self.application(lambda client: client.apply(changes), acting_for)]

    def create(self, name: str, parent: str, creator: str | None = None) -> None:
        """Creates an object through the application. A creator becomes its owner."""
        self.application(lambda client: client.create(name, parent), creator)
        self.note_id(name)
        with self.change() as model:
            model.objects[name] = Object(parent, owner=creator)

    def note_id(self, name: str) -> None:
        self.ids[name] = self.send(APPLICATION, f"GET objects/{name.replace(':', '/')}")["id"]

    @contextmanager
    def change(self) -> Iterator[Model]:
        """Lets a job change the model as its last command should have. Only the time comes from Charter."""
        self.history.pass_time(self.model, self.api.time_of_last_command(self.tokens[AUDITOR]))
        yield self.model
        self.history.record(self.model)
        self.ledger.record(self.model, self.author)
