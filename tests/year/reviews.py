"""The quarterly review of the access in the company's own folder."""

import json

from api import Json
from company import AUDITOR, Company
from model import ALL_PEOPLE, Grant
from results import Result, require_same

SCOPE = "folder:company"
REVOKED_SHARE = 0.3


def review_access(company: Company) -> None:
    """Each reviewer revokes some shares and some memberships of those on call, and keeps the rest."""
    body = {"name": company.new_name("Review "), "scope": company.reference(SCOPE)}
    review = f"access-reviews/{company.administer('POST access-reviews', body)['id']}"
    rows = company.api.rows(company.secret_of(company.administrator), f"/api/v1/{review}/items?limit=50")
    names = company.names()
    require_same(Result.AUDITOR, "the items of a review", expected_items(company), [describe(it, names) for it in rows])
    items = {describe(row, names): row for row in rows}

    def answer(item: str, verdict: str) -> None:
        row = items.pop(item)
        company.send(names[row["reviewer"]["id"]], f"POST {review}/answers", {verdict: [row["number"]]})

    for grant in covered_grants(company):
        if grant.scope.startswith("doc:") and company.choices.random() < REVOKED_SHARE:
            answer(f"{grant.subject} on {grant.scope}", "revoke")
            with company.change() as model:
                model.grants.remove(grant)
    for user in sorted(company.model.groups["on-call"]):
        if company.choices.random() < REVOKED_SHARE:
            answer(f"{user} in on-call", "revoke")
            with company.change() as model:
                model.groups["on-call"].remove(user)
    for reviewer in sorted({row["reviewer"]["id"] for row in items.values()}):
        kept = [row["number"] for row in items.values() if row["reviewer"]["id"] == reviewer]
        company.send(names[reviewer], f"POST {review}/answers", {"keep": kept})
    company.administer(f"POST {review}/close", {})
    company.evidence[review] = company.send(AUDITOR, f"GET {review}/evidence")


def covered_grants(company: Company) -> list[Grant]:
    return [grant for grant in company.model.grants if SCOPE in company.model.path(grant.scope)]


def expected_items(company: Company) -> list[str]:
    grants = covered_grants(company)
    groups = {grant.subject for grant in grants if grant.subject in company.model.groups} - {ALL_PEOPLE}
    memberships = [
        f"{user} in {group}" for group in [*groups, "on-call", "leads"] for user in company.model.groups[group]
    ]
    eligibilities = ["on-call on folder:production"] * 2
    return [f"{grant.subject} on {grant.scope}" for grant in grants] + memberships + eligibilities


def describe(item: Json, names: dict[str, str]) -> str:
    subject = item["subject"].get("user") or item["subject"]["group"]
    name = names[subject["id"]]
    if item["kind"] == "membership":
        return f"{name} in {names[item['group']['id']]}"
    return f"{name} on {names[item['scope']['object']['id']]}"


def verify_evidence(company: Company) -> None:
    """The evidence that the auditor has kept must verify with the key that the log has at the end of the year."""
    key = company.send(AUDITOR, "GET log")["verifier_key"]
    file = company.folder / "evidence.json"
    for evidence in company.evidence.values():
        file.write_text(json.dumps(evidence))
        company.servers[0].run(company.programs.new, "review", "verify", str(file), "--key", key)
