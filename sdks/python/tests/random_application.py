"""An application that changes its database at random, and a naive model of the access that the database gives."""

import random
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from itertools import count
from typing import Any, cast

import sqlalchemy as sa

from charter_sdk import Change
from charter_sdk.outbox import Outbox

Item = dict[str, Any]

READ = "docs.doc.read"
EDIT = "docs.doc.edit"
ROLES = {"viewer": [READ], "editor": [READ, EDIT]}
TOP = "folder:docs"
SHORT_SHARE = timedelta(milliseconds=200)
# How often each kind of thing is made. A home here is one without a ceiling.
WEIGHTS = {
    "user": 3,
    "customer": 2,
    "home": 1,
    "container": 2,
    "doc": 4,
    "admission": 5,
    "group": 3,
    "role": 3,
    "member": 4,
    "grant": 12,
}


@dataclass(frozen=True)
class Fact:
    """A row of the database. `needs` has the names of all facts that it can't outlast, including indirect ones."""

    kind: str
    item: Item
    # the home that it lies in or is, or `TOP`
    home: str
    needs: list[str]

    @property
    def name(self) -> str:
        return name_of(self.item)


def name_of(item: Item) -> str:
    """Returns one name for a thing, however the item spells it."""
    kind = next(kind for kind in item if kind != "remove")
    thing = item[kind]
    match kind:
        case "user":
            return f"user:{thing['external_id']}"
        case "object" | "customer":
            return f"{thing.get('type', 'folder')}:{thing['external_id']}"
        case "group" | "role":
            return f"{kind}:{thing['slug'].removeprefix('docs.')}"
        case "ceiling":
            return f"ceiling {thing['slug']} on {thing['scope']}"
        case "member":
            group = slug_in(thing["customer"], "members") if "customer" in thing else thing["group"]
            return f"user:{thing['user']} in group:{group.removeprefix('docs.')}"
    subject = thing["subject"].replace("group:docs.", "group:").replace("@docs.", "@")
    return f"{subject} has {(thing.get('role') or 'permissions').removeprefix('docs.')} on {thing['scope']}"


def key_in(name: str) -> str:
    return name.partition(":")[2]


def slug_in(home: str, key: str) -> str:
    return key if home == TOP else f"{home.removeprefix('folder:')}/{key}"


def fact(kind: str, item: Item, home: str, *needed: Fact) -> Fact:
    return Fact(kind, item, home, [name for other in needed for name in [other.name, *other.needs]])


class Application:
    def __init__(self, engine: sa.Engine, seed: str) -> None:
        self.engine = engine
        self.chance = random.Random(seed)
        self.metadata = sa.MetaData()
        self.outbox = Outbox(self.metadata)
        columns: list[sa.Column[Any]] = [
            sa.Column("position", sa.Integer, primary_key=True),
            sa.Column("name", sa.String, unique=True),
            sa.Column("fact", sa.JSON),
        ]
        self.table = sa.Table("facts", self.metadata, *columns)
        self.numbers = count()

    def facts(self, *kinds: str) -> list[Fact]:
        """Returns the facts of these kinds, or all facts, oldest first."""
        with self.engine.connect() as connection:
            rows = connection.scalars(sa.select(self.table.c.fact).order_by(self.table.c.position))
            return [Fact(**row) for row in rows if not kinds or row["kind"] in kinds]

    def items(self) -> list[Item]:
        return [it.item for it in self.facts()]

    def change(self) -> None:
        """Makes one transaction, which is sometimes rolled back."""
        facts = self.facts()
        with self.engine.connect() as connection:
            if facts and self.chance.random() < 0.1:
                self._remove(connection, self.chance.choice(facts), facts)
            else:
                self._add(connection, self.chance.choices(list(WEIGHTS), list(WEIGHTS.values()))[0], facts)
            if self.chance.random() < 0.85:
                connection.commit()

    def add(self, kind: str) -> None:
        facts = self.facts()
        with self.engine.begin() as connection:
            self._add(connection, kind, facts)

    def _add(self, connection: sa.Connection, kind: str, facts: list[Fact]) -> None:
        candidates = Candidates(facts, f"k{next(self.numbers)}", self.chance).of_kind(kind)
        if not candidates:
            return
        new = self.chance.choice(candidates)
        if any(it.name == new.name for it in facts):
            connection.execute(self.table.update().where(self.table.c.name == new.name).values(fact=vars(new)))
        else:
            connection.execute(self.table.insert().values(position=next(self.numbers), name=new.name, fact=vars(new)))
        self._announce(connection, [new.item])

    def _remove(self, connection: sa.Connection, removed: Fact, facts: list[Fact]) -> None:
        dependents = [it for it in facts if removed.name in it.needs]
        connection.execute(self.table.delete().where(self.table.c.name.in_([it.name for it in [removed, *dependents]])))
        # Charter itself removes memberships, grants and all that a customer has. Other containers must be empty.
        contents = [it for it in reversed(dependents) if it.kind in ("container", "doc", "group", "role")]
        stated = [removed] if removed.kind == "customer" else [*contents, removed]
        self._announce(connection, [{**it.item, "remove": True} for it in stated])

    def _announce(self, connection: sa.Connection, items: list[Item]) -> None:
        connection.execute(self.outbox.add(cast(list[Change], items)))


@dataclass(frozen=True)
class Candidates:
    """Lists the facts that could be added. Charter accepts the item of each of them."""

    facts: list[Fact]
    key: str
    chance: random.Random

    def of_kind(self, kind: str) -> list[Fact]:
        match kind:
            case "user":
                return [fact(kind, {"user": {"external_id": self.key}}, TOP)]
            case "customer" | "home":
                return [self._home(kind, type) for type in ["folder", "project"]]
            case "container" | "doc":
                return self._objects(kind)
            case "admission":
                return [self._admission(user, it) for user in self._all("user") for it in self._all("customer")]
            case "group":
                return [fact(kind, {"group": {"slug": self.key}}, TOP), *map(self._group, self._homes())]
            case "role":
                return [self._role(home) for home in self._homes()]
            case "member":
                return self._members()
        return self._grants()

    def _all(self, *kinds: str) -> list[Fact]:
        return [it for it in self.facts if it.kind in kinds]

    def _homes(self) -> list[Fact]:
        return self._all("customer", "home")

    def _home(self, kind: str, type: str) -> Fact:
        container = {"type": type, "external_id": self.key, "parent": TOP}
        item = {"customer": container} if kind == "customer" else {"object": {**container, "home": True}}
        return fact(kind, item, name_of(item))

    def _objects(self, kind: str) -> list[Fact]:
        type = "doc" if kind == "doc" else self.chance.choice(["folder", "project"])
        thing = {"type": type, "external_id": self.key, "inherits": self.chance.random() < 0.8}
        parents = self._all("customer", "home", "container")
        nested = [fact(kind, {"object": {**thing, "parent": it.name}}, it.home, it) for it in parents]
        return [fact(kind, {"object": {**thing, "parent": TOP}}, TOP), *nested]

    def _admission(self, user: Fact, customer: Fact) -> Fact:
        item = {"member": {"customer": customer.name, "user": key_in(user.name)}}
        return fact("admission", item, customer.name, user, customer)

    def _group(self, home: Fact) -> Fact:
        return fact("group", {"group": {"slug": slug_in(home.name, self.key)}}, home.name, home)

    def _role(self, home: Fact) -> Fact:
        """All homes use the same two slugs, so this often changes an existing role."""
        slug = slug_in(home.name, self.chance.choice(["author", "critic"]))
        permissions = self.chance.choice([[READ], [EDIT], [READ, EDIT]])
        return fact("role", {"role": {"slug": slug, "permissions": permissions}}, home.name, home)

    def _users_of(self, home: str) -> dict[str, Fact]:
        """Returns the users who can get access in a home, each with the fact that lets them in."""
        if any(it.name == home for it in self._all("customer")):
            return {it.item["member"]["user"]: it for it in self._all("admission") if it.home == home}
        return {key_in(it.name): it for it in self._all("user")}

    def _members(self) -> list[Fact]:
        return [
            fact("member", {"member": {"group": key_in(group.name), "user": user}}, group.home, group, entry)
            for group in self._all("group")
            for user, entry in self._users_of(group.home).items()
        ]

    def _grants(self) -> list[Fact]:
        scope = self.chance.choice([None, *self._all("customer", "home", "container", "doc")])
        home = TOP if scope is None else scope.home
        terms = {"scope": TOP if scope is None else scope.name}
        needed = [] if scope is None else [scope]
        own_roles = [it for it in self._all("role") if it.home == home]
        if own_roles and self.chance.random() < 0.7:
            needed.append(self.chance.choice(own_roles))
            terms["role"] = key_in(needed[-1].name)
        else:
            terms["role"] = self.chance.choice(list(ROLES))
        if self.chance.random() < 0.3:
            terms["expires_at"] = (datetime.now(UTC) + self.chance.choice([SHORT_SHARE, timedelta(days=1)])).isoformat()
        subjects = {f"user:{user}": entry for user, entry in self._users_of(home).items()}
        subjects |= {it.name: it for it in self._all("group") if it.home == home}
        return [
            fact("grant", {"grant": {"subject": subject, **terms}}, home, entry, *needed)
            for subject, entry in subjects.items()
        ]


class Model:
    """Decides from the facts alone."""

    def __init__(self, facts: list[Fact]) -> None:
        self.by_name = {it.name: it for it in facts}
        now = datetime.now(UTC).isoformat()
        grants = [it.item["grant"] for it in facts if it.kind == "grant"]
        self.grants = [grant for grant in grants if grant.get("expires_at", "9") > now]

    def may(self, user: str, permission: str, doc: str) -> bool:
        home = self.by_name[doc].home
        is_customer = home != TOP and self.by_name[home].kind == "customer"
        if is_customer and not self._is_in(user, f"group:{slug_in(home, 'members')}"):
            return False
        scopes = self._scopes_of(doc)
        grants = [grant for grant in self.grants if grant["scope"] in scopes and self._is_in(user, grant["subject"])]
        return any(permission in self._permissions_of(grant["role"]) for grant in grants)

    def _is_in(self, user: str, subject: str) -> bool:
        return subject == f"user:{user}" or f"user:{user} in {subject}" in self.by_name

    def _scopes_of(self, name: str) -> list[str]:
        if name == TOP:
            return [TOP]
        (thing,) = self.by_name[name].item.values()
        return [name, *self._scopes_of(thing["parent"])] if thing.get("inherits", True) else [name]

    def _permissions_of(self, role: str) -> list[str]:
        return ROLES.get(role) or self.by_name[f"role:{role}"].item["role"]["permissions"]
