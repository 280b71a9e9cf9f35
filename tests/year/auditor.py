"""The auditor's result: Charter's periods of access equal those of the model, to the microsecond."""

import itertools
from datetime import datetime
from urllib.parse import urlencode

from api import Json
from company import AUDITOR, Company
from history import Period
from model import EDIT, READ, Access
from results import Result, require, require_same

DOCUMENTS_PER_YEAR = 20
DOCUMENTS_PER_MONTH = 2


def compare_periods(company: Company) -> None:
    """Asks for all periods of each user, including those who are gone. Then asks about some documents and months."""
    periods = company.history.periods()
    company.counts["periods"] = len(periods)
    for user in company.users:
        expected = [period for period in periods if period.access.user == user]
        compare(company, expected, {"from": "1", "user": company.ids[user], "every_place": "true"})
    documents = [name for name in company.ids if name.startswith("doc:")]
    for document in company.choices.sample(documents, DOCUMENTS_PER_YEAR):
        compare_document(company, periods, document, {"from": "1"})
    for start, end in itertools.pairwise(company.month_ends):
        in_month = company.history.periods_between(start, end)
        existing = sorted({period.access.document for period in in_month})
        for document in company.choices.sample(existing, DOCUMENTS_PER_MONTH):
            compare_document(company, in_month, document, {"from": start.isoformat(), "to": end.isoformat()})
    # The restore had no old store, so Charter must admit that it knows nothing about the outage.
    unknown = company.send(AUDITOR, f"GET history/periods?from=1&user={company.ids[AUDITOR]}")["unknown"]
    require(Result.AUDITOR, len(unknown) == company.counts["restores"], f"These times are called unknown: {unknown}")


def compare_document(company: Company, periods: list[Period], document: str, span: dict[str, str]) -> None:
    permission = company.choices.choice([READ, EDIT])
    expected = [it for it in periods if it.access.document == document and it.access.permission == permission]
    compare(company, expected, {**span, "permission": permission, "object": company.reference(document)})


def compare(company: Company, expected: list[Period], query: dict[str, str]) -> None:
    names = company.names()
    rows = company.api.rows(company.tokens[AUDITOR], f"/api/v1/history/periods?{urlencode(query)}")
    found = [period for row in rows for period in read_periods(row, names)]
    require_same(Result.AUDITOR, f"the periods for {query}", expected, found)


def read_periods(row: Json, names: dict[str, str]) -> list[Period]:
    """The model knows only two permissions, and only on documents."""
    place = row["scope"].get("object")
    if place is None or place["type"] != "doc":
        return []
    began = datetime.fromisoformat(row["began"]["at"])
    ended = datetime.fromisoformat(row["ended"]["at"]) if row.get("ended") else None
    permissions = [permission for permission in row["permissions"] if permission in [READ, EDIT]]
    return [Period(Access(names[row["user"]["id"]], it, names[place["id"]]), began, ended) for it in permissions]
