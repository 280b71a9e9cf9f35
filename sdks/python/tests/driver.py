"""The driver of sdks/cases. With `--async`, it uses the client for asyncio."""

import asyncio
import inspect
import json
import sys
from collections.abc import AsyncIterator, Iterator
from datetime import datetime
from typing import Any

from charter_sdk import AccessRequest, AsyncCharter, Change, Charter, CharterError, Comparison, FeedPage, Filter
from charter_sdk.access_requests import RequestAnswer

Client = Charter | AsyncCharter


class ReadFailed(Exception):
    pass


def connect(call: dict[str, Any]) -> Client:
    kind = AsyncCharter if "--async" in sys.argv else Charter
    return kind(
        call["url"],
        call["token"],
        timeout=call["timeout_ms"] / 1000,
        retries=call["retries"],
        max_wait=call["max_wait_ms"] / 1000,
        allow_stale=call["allow_stale"],
    )


def describe(filter: Filter, rows: list[dict[str, Any]]) -> dict[str, object]:
    lists = {name: sorted(getattr(filter, name)) for name in ("parents", "allow", "deny")}
    selected = [filter.selects_in(**row) if "parent" in row else filter.selects(**row) for row in rows]
    containers = {name: sorted(keys) for name, keys in filter.container_parents.items()}
    return {
        "all": filter.all,
        "top": filter.top,
        "complete": filter.complete,
        "container_parents": containers,
        "selected": selected,
        **lists,
    }


def describe_answer(answer: RequestAnswer) -> dict[str, object]:
    return {
        **vars(answer),
        "by": answer.by.external_id,
        "at": int(answer.at.timestamp()),
        "expires_at": answer.expires_at and int(answer.expires_at.timestamp()),
    }


def describe_request(request: AccessRequest) -> dict[str, object]:
    return {
        **vars(request),
        "user": request.user.external_id,
        "object": request.object and f"{request.object.type}:{request.object.external_id}",
        "owner": request.owner and request.owner.external_id,
        "role": request.role and request.role.slug,
        "permissions": [permission.key for permission in request.permissions],
        "opened_at": int(request.opened_at.timestamp()),
        "lapses_at": int(request.lapses_at.timestamp()),
        "answer": request.answer and describe_answer(request.answer),
    }


def describe_page(page: FeedPage) -> list[str]:
    lines = ["reset"] if page.reset else []
    for change in page.changes:
        for sign, rows in (("-", change.lost), ("+", change.gained)):
            for row in rows:
                cause = "renamed" if row.renamed else change.cause.kind
                if row.user:
                    lines.append(f"{sign}{row.user} {row.type}:{row.object} {cause}")
    if page.outage:
        lines.append(page.outage.code)
    if page.caught_up:
        lines.append("caught_up")
    return lines


async def follow(client: Client, arguments: dict[str, Any]) -> dict[str, object]:
    count = arguments.pop("pages")
    feed = client.feed(**arguments)
    pages = [next(feed) if isinstance(feed, Iterator) else await anext(feed) for _ in range(count)]
    return {"lines": [line for page in pages for line in describe_page(page)], "cursor": pages[-1].cursor}


async def compare(client: Client, arguments: dict[str, Any]) -> Comparison:
    changes = arguments.pop("changes")
    meanwhile = arguments.pop("meanwhile", [])
    fails = arguments.pop("fails", False)

    def read() -> Iterator[Change]:
        if meanwhile and isinstance(client, Charter):
            client.apply(meanwhile)
        yield from changes
        if fails:
            raise ReadFailed

    async def read_with_await() -> AsyncIterator[Change]:
        if meanwhile and isinstance(client, AsyncCharter):
            await client.apply(meanwhile)
        for change in read():
            yield change

    if isinstance(client, Charter):
        return client.compare(read, **arguments)
    return await client.compare(read_with_await, **arguments)


def describe_comparison(comparison: Comparison) -> dict[str, object]:
    differences = [
        {**vars(difference), "not_repaired": difference.not_repaired and difference.not_repaired.code}
        for difference in comparison.differences
    ]
    return {"differences": differences, "warnings": comparison.warnings}


def describe_result(name: str, result: Any) -> object:  # noqa: ANN401 - each call has its own type of result
    match name:
        case "apply" | "apply_guarded":
            return [row.outcome for row in result]
        case "apply_catalog":
            changes = [f"{row.change} {row.kind} {row.name}" for row in result.changes]
            return {"revision": result.revision, "outdated": result.outdated, "changes": changes}
        case "grants":
            return [row["id"] for row in result]
        case "users" | "members" | "objects":
            return [row["external_id"] for row in result]
        case "groups" | "roles":
            return [row["slug"] for row in result]
        case "customers":
            return [f"{row['type']}:{row['external_id']}" for row in result]
        case "history":
            return [row["type"] for row in result]
        case "who_can":
            return [row["user"].get("external_id") for row in result]
        case "explain":
            return {member: result["decision"][member] for member in ("allowed", "reason_code")}
        case "effective":
            return {row["permission"]: row["state"] for row in result["permissions"]}
        case "access_requests":
            return [request.id for request in result]
    return describe_request(result) if isinstance(result, AccessRequest) else result


async def make(client: Client, name: str, arguments: dict[str, Any]) -> object:
    if "acting_for" in arguments:
        client = client.acting_for(arguments.pop("acting_for"))
    if "customer_type" in arguments:
        client = client.with_customer_type(arguments.pop("customer_type"))
    if name == "version":
        return client.version
    if name == "feed":
        return await follow(client, arguments)
    if name == "compare":
        return describe_comparison(await compare(client, arguments))
    if "checks" in arguments:
        arguments["checks"] = [
            (check["permission"], check["object"], check.get("parent"), check.get("private", ...))
            for check in arguments["checks"]
        ]
    if "expires_at" in arguments:
        arguments["expires_at"] = datetime.fromisoformat(arguments["expires_at"])
    rows = arguments.pop("rows", [])
    result = getattr(client, name)(**arguments)
    if inspect.isawaitable(result):
        result = await result
    if inspect.isasyncgen(result):
        result = [row async for row in result]
    if name == "filter":
        return describe(result, rows)
    if name == "remove_customer":
        return vars(result) if arguments.get("dry_run") else None
    return describe_result(name, result)


async def main() -> None:
    for line in sys.stdin:
        call = json.loads(line)
        name = call.pop("call")
        reply: dict[str, object] = {"ok": None}
        try:
            if name == "connect":
                client = connect(call)
            else:
                reply = {"ok": await make(client, name, call)}
        except CharterError as error:
            reply = {"error": {"kind": type(error).__name__, "text": str(error), **vars(error)}}
        except ReadFailed:
            reply = {"error": {"kind": "Read", "code": "failed"}}
        print(json.dumps(reply), flush=True)


asyncio.run(main())
