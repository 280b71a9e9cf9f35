"""The result of the developer whose programs consume Charter's changes: all three copies are exact."""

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


def expected_readers(company: Company) -> list[tuple[str, str]]:
    accesses = company.model.accesses(company.model.now)
    return [(access.user, access.document) for access in accesses if access.permission == READ]


def compare_index(company: Company, newest_document: str) -> None:
    wait_for_index(company, newest_document)
    names = company.names()
    readers = company.index.readers()
    expected = expected_readers(company)
    found = [(names[reader.user_id], names[reader.object_id]) for reader in readers]
    require_same(Result.CONSUMER, "the ids in the index", expected, found)

    # A search uses the application's own keys, which only employees and the customers' users have.
    keyed = company.staff.keys() | company.model.groups[ALL_USERS]
    expected = [(user, document) for user, document in expected if user in keyed]
    found = [(str(it.user), f"doc:{it.document}") for it in readers if names[it.user_id] in keyed]
    require_same(Result.CONSUMER, "the keys in the index", expected, found)
    company.counts["rows of the index"] = len(readers)


def crash_index(company: Company) -> None:
    company.index.restart(company.tokens[APPLICATION])


def subscribe(company: Company) -> None:
    """The steps follow docs/integrate/feed-on-nats.md."""
    company.publisher.create_stream()
    company.publisher.start(company.tokens[APPLICATION])
    company.subscriber.start()


def purge_stream(company: Company) -> None:
    """The subscriber is down meanwhile, so that it has neither the last changes nor a state to begin with."""
    company.subscriber.kill()
    company.publisher.purge_stream()
    company.subscriber.start()


def wait_for_subscriber(company: Company, newest_document: str) -> list[list[str]]:
    """A subscriber that is current and has a reader of the newest document must have everything else too."""
    readers: list[list[str]] = []

    def has_caught_up() -> bool:
        company.publisher.expect_running()
        company.subscriber.expect_running()
        readers[:] = company.subscriber.current_readers()
        return any(document == company.ids[newest_document] for _, document in readers)

    wait_until("the subscriber is current, and has the newest document", has_caught_up)
    return readers


def compare_subscriber(company: Company, newest_document: str) -> None:
    readers = wait_for_subscriber(company, newest_document)
    names = company.names()
    found = [(names[user], names[document]) for user, document in readers]
    require_same(Result.SUBSCRIBER, "the subscriber's readers", expected_readers(company), found)
    company.counts["readers of the subscriber"] = len(readers)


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
