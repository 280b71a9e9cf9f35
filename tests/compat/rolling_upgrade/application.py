"""What the application does through the SDK."""

from charter_sdk import Change, Charter

from expectations import PATIENCE_SECONDS, expect
from model import DOCUMENTS, PERMISSION, USERS, Share
from processes import Server


def connect(server: Server, token: str) -> Charter:
    """Returns a client that repeats nothing by itself, so that the check sees every failure."""
    return Charter(server.url, token, timeout=PATIENCE_SECONDS, retries=0)


def create_users_and_documents(client: Charter) -> dict[str, str]:
    """Returns Charter's id for each name."""
    changes: list[Change] = [{"user": {"external_id": user}} for user in USERS]
    for document in DOCUMENTS:
        key = document.removeprefix("page:")
        changes.append({"object": {"type": "page", "external_id": key, "parent": "folder:wiki"}})
    return dict(zip(USERS + DOCUMENTS, [result.id for result in client.apply(changes) if result.id], strict=True))


def expect_repair_beside_new_group(server: Server, token: str) -> None:
    """A repair, as sync sends it, removes a share although the new group in the same request has to wait."""
    folder: Change = {"object": {"type": "folder", "external_id": "guests", "parent": "folder:wiki"}}
    page: Change = {"object": {"type": "page", "external_id": "menu", "parent": "folder:guests"}}
    share: Change = {"grant": {"subject": "user:guest", "scope": "page:menu", "permissions": [PERMISSION]}}
    group: Change = {"group": {"slug": "new"}}
    with connect(server, token) as client:
        client.apply([{"user": {"external_id": "guest"}}, folder, page, share])
        expect(client.can("guest", PERMISSION, "page:menu"), "The guest has no access to lose.")
        client.compare(
            lambda: [page, group],
            container="folder:guests",
            kinds=["grant"],
            repair=True,
            allow_empty=True,
            spare_seconds=0,
        )
        expect(not client.can("guest", PERMISSION, "page:menu"), "A new group has held up a revocation.")


def lengthen_history(client: Charter) -> None:
    """Creates and deletes documents, so that new tables take a while to build."""
    for batch in range(10):
        keys = [f"draft-{batch}-{number}" for number in range(500)]
        client.apply([{"object": {"type": "page", "external_id": key, "parent": "folder:wiki"}} for key in keys])
        client.apply([{"object": {"type": "page", "external_id": key}, "remove": True} for key in keys])


def send(client: Charter, share: Share, gives: bool, key: str) -> str:
    """Sends what the SDK's `share` or `unshare` sends, but with a key that can be repeated at another server."""
    change: Change = {"grant": {"subject": f"user:{share.user}", "scope": share.document, "permissions": [PERMISSION]}}
    if not gives:
        change["remove"] = True
    return client.apply([change], idempotency_key=key)[0].outcome


def expect_answers(client: Charter, shares: set[Share]) -> None:
    """Asks about every user and document, and compares each answer with the model."""
    for user in USERS:
        answers = client.can_each(user, [(PERMISSION, document) for document in DOCUMENTS])
        for document, allowed in zip(DOCUMENTS, answers, strict=True):
            expect(
                allowed == (Share(user, document) in shares),
                f"{client} answered {allowed} for {user} on {document} at version {client.version}, unlike the model.",
            )


def expect_rows_answered(server: Server, token: str) -> None:
    """Today's SDK asks about rows that are not registered, and gets the same answers from either release."""
    folder: Change = {"object": {"type": "folder", "external_id": "rows", "parent": "folder:wiki"}}
    share: Change = {"grant": {"subject": "user:reader", "scope": "folder:rows", "permissions": [PERMISSION]}}
    with connect(server, token) as client:
        client.apply([{"user": {"external_id": "reader"}}, folder, share])
        answers = client.can_each("reader", [(PERMISSION, "page:new", "folder:rows", flag) for flag in [False, True]])
        expect(answers == [True, False], f"The {server.name} server answered {answers} for an open and a private row.")


def expect_parent_alone_accepted(server: Server, token: str) -> None:
    """An SDK leaves out `private` after an old server has refused it, and may then reach a new server."""
    check = {"user": "reader", "permission": PERMISSION, "object": "page:new", "parent": "folder:rows"}
    with connect(server, token) as client:
        expect(client.request("POST", "check", check)["allowed"], "A check without `private` was denied.")
