"""The result of the developer whose programs consume Charter's changes: both copies are exact."""

from company import APPLICATION, AUDITOR, Company
from expectations import wait_until
from model import ALL_USERS, READ
from results import Result, require_same


def wait_for_index(company: Company, newest_document: str) -> None:
    """The feed is in order, so the index has caught up once it has a reader of the document that was created last."""

    def has_caught_up() -> bool:
        company.index.expect_running()
        return any(reader.object_id == company.ids[newest_document] for reader in company.index.readers())

    wait_until("the index has the newest document", has_caught_up)


def compare_index(company: Company, newest_document: str) -> None:
    wait_for_index(company, newest_document)
    names = company.names()
    readers = company.index.readers()
    allowed = [access for access in company.model.accesses(company.model.now) if access.permission == READ]
    expected = [(access.user, access.document) for access in allowed]
    found = [(names[reader.user_id], names[reader.object_id]) for reader in readers]
    require_same(Result.CONSUMER, "the ids in the index", expected, found)

    # A search uses the application's own keys, which only employees and the customers' users have.
    keyed = company.staff.keys() | company.model.groups[ALL_USERS]
    expected = [(user, document) for user, document in expected if user in keyed]
    found = [(str(it.user), f"doc:{it.document}") for it in readers if names[it.user_id] in keyed]
    require_same(Result.CONSUMER, "the keys in the index", expected, found)
    company.counts["rows of the index"] = len(readers)


def crash_index(company: Company) -> None:
    if company.is_upgraded:
        company.index.kill()
        company.index.start(company.tokens[APPLICATION])


def compare_stream(company: Company) -> None:
    company.api.copy_log(company.tokens[AUDITOR])
    head = len(company.api.events)

    def has_caught_up() -> bool:
        company.stream.keep_running(company.tokens[AUDITOR])
        return any(offset >= head for offset, _ in company.stream.hashes())

    wait_until("the consumer of the stream has the last event", has_caught_up)
    expected = [(event["offset"], event["hash"]) for event in company.api.events]
    found = [(offset, hash) for offset, hash in company.stream.hashes() if offset <= head]
    require_same(Result.CONSUMER, "the events from the stream", expected, found)
