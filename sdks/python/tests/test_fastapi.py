from typing import Annotated

import pytest
from fastapi import FastAPI, Header
from fastapi.testclient import TestClient

from charter_sdk import AsyncCharter, Charter
from charter_sdk.fastapi import Guard, handle_errors


@pytest.fixture(scope="module", autouse=True)
def plan_of_alice(shared):
    plan = {"type": "doc", "external_id": "plan", "parent": "folder:docs", "owner": "alice"}
    shared.apply([{"user": {"external_id": "alice"}}, {"user": {"external_id": "bob"}}, {"object": plan}])


def application(charter, permission="docs.doc.read", object="doc:{id}"):
    def current_user(user: Annotated[str | None, Header()] = None):
        return user

    app = FastAPI()
    handle_errors(app)
    app.state.served = []

    @app.get("/doc/{id}", dependencies=[Guard(charter, user=current_user).require(permission, object)])
    def show(id: str):
        app.state.served.append(id)

    return app


@pytest.mark.parametrize("kind", [Charter, AsyncCharter, lambda *arguments: lambda: Charter(*arguments)])
def test_only_an_allowed_user_passes(shared_server, kind):
    app = application(kind(shared_server.url, shared_server.token))
    with TestClient(app) as browser:
        assert browser.get("/doc/plan").status_code == 401
        assert browser.get("/doc/plan", headers={"user": "nobody"}).status_code == 403
        denial = browser.get("/doc/plan", headers={"user": "bob"})
        assert denial.status_code == 403
        assert denial.json() == {"detail": {"code": "denied", "missing": ["docs.doc.read"]}}
        for unknown in ["other", "{id}", "größe", "%00", "x" * 300]:
            assert browser.get(f"/doc/{unknown}", headers={"user": "alice"}).status_code == 403, unknown
        assert app.state.served == []
        assert browser.get("/doc/plan", headers={"user": "alice"}).status_code == 200
        assert app.state.served == ["plan"]


def test_unknown_user_is_denied_also_with_a_token_that_reads_all_users(shared_server):
    browser = TestClient(application(Charter(shared_server.url, shared_server.admin_token)))
    assert browser.get("/doc/plan", headers={"user": "nobody"}).status_code == 403


def test_outage_and_faults_of_the_application_let_nobody_pass(shared, shared_server, closed_url):
    for app, status in [
        (application(Charter(closed_url, "token", retries=0)), 503),
        (application(Charter(shared_server.url, "wrong")), 500),
        (application(shared, "docs.doc.raed"), 500),
        (application(shared, object="doc:"), 400),
    ]:
        browser = TestClient(app, raise_server_exceptions=False)
        assert browser.get("/doc/plan", headers={"user": "alice"}).status_code == status
        assert app.state.served == []


def test_refusals_in_a_route_become_responses(shared, closed_url):
    calls = {
        400: lambda: shared.share("doc:plan", "bob", role="viewer"),
        403: lambda: shared.require("bob", "docs.doc.read", "doc:plan"),
        404: lambda: shared.share("doc:other", "user:bob", role="viewer"),
        409: lambda: shared.create("doc:plan", "folder:docs"),
        503: lambda: Charter(closed_url, "token", retries=0).delete("doc:plan"),
    }
    app = FastAPI()
    handle_errors(app)

    @app.post("/{status}")
    def call(status: int):
        calls[status]()

    assert [TestClient(app).post(f"/{status}").status_code for status in calls] == list(calls)


def test_guard_can_answer_404_for_a_denied_and_a_missing_object_alike(shared):
    app = FastAPI()
    guard = Guard(shared, user=lambda: "bob")

    @app.get("/doc/{id}", dependencies=[guard.require("docs.doc.read", "doc:{id}", status=404)])
    def show(id: str): ...

    denied, missing = (TestClient(app).get(f"/doc/{name}") for name in ["plan", "missing"])
    assert (
        (denied.status_code, denied.json()) == (missing.status_code, missing.json()) == (404, {"detail": "Not Found"})
    )
