"""Only mypy reads this. With `--strict` it also fails if a line that is marked as wrong is accepted."""

from typing import Literal, assert_type

from sqlalchemy import column

from charter_sdk import AsyncCharter, Charter, Filter, django, sql, sqlalchemy
from charter_sdk.fastapi import Guard

Permission = Literal["docs.doc.edit", "docs.doc.read"]


async def mistyped_keys_fail(charter: Charter[Permission], other: AsyncCharter[Permission]) -> None:
    assert_type(charter.can("alice", "docs.doc.read", "doc:1"), bool)
    assert_type(await other.can("alice", "docs.doc.read", "doc:1"), bool)
    charter.can("alice", "docs.doc.raed", "doc:1")  # type: ignore[arg-type]
    charter.can_each("alice", [("docs.doc.raed", "doc:1")])  # type: ignore[list-item]
    charter.acting_for("alice").share("doc:1", "user:bob", permissions=["docs.doc.raed"])  # type: ignore[list-item]
    await other.filter("alice", "docs.doc.raed", "doc")  # type: ignore[arg-type]
    charter.request_access("doc:1", permissions=["docs.doc.raed"])  # type: ignore[list-item]
    other.access_requests("mine")  # type: ignore[arg-type]
    guard = Guard(charter, user=lambda: "alice")
    guard.require("docs.doc.read", "doc:{id}")
    guard.require("docs.doc.raed", "doc:{id}")  # type: ignore[arg-type]


def list_with_a_parent_needs_private(filter: Filter, typed: sql.Column) -> None:
    sql.sqlite(filter, typed)
    sql.sqlite(filter, typed, typed, private=None)
    sql.sqlite(filter, "id")  # type: ignore[call-overload]
    sql.sqlite(filter, typed, typed)  # type: ignore[call-overload]
    django.allowed(filter, "pk", parents={"project": "project"})  # type: ignore[call-overload]
    sqlalchemy.allowed(filter, column("id"), column("folder_id"))  # type: ignore[call-overload]


def any_key_passes_without_a_type() -> None:
    Charter("http://127.0.0.1:7400", "token").can("alice", "any.key.works", "doc:1")
