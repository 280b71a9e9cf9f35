"""What must be right for each user of Charter, and how the year fails if it is not."""

from collections import Counter
from collections.abc import Hashable, Iterable
from enum import Enum

from expectations import Failure

SHOWN_DIFFERENCES_MAX = 10


class Result(Enum):
    # The first two are the administrator's result.
    LEAVERS = "no leaver has access"
    EVERYDAY = "no everyday request was refused or answered wrongly"
    AUDITOR = "the auditor's periods and reviews equal the model's"
    REPORTS = "the auditor's eight reports equal the model"
    OPERATOR = "the operator lost nothing"
    VERDICT = "a restore's verdict is true"
    CONSUMER = "the consumer's index is exact"
    SUBSCRIBER = "the subscriber on NATS is exact whenever it says that it is current"
    FEEDING = "Charter equals the tracker's tables"


class Wrong(Failure):
    def __init__(self, result: Result, detail: str) -> None:
        super().__init__(f"It is not true that {result.value}. {detail}")
        self.result = result


def require(result: Result, holds: bool, otherwise: str) -> None:
    if not holds:
        raise Wrong(result, otherwise)


def require_same(result: Result, what: str, expected: Iterable[Hashable], found: Iterable[Hashable]) -> None:
    """The order does not count, but a repeated item does."""
    expected_counts = Counter(expected)
    found_counts = Counter(found)
    lines = [f"missing: {item}" for item in (expected_counts - found_counts).elements()]
    lines += [f"unexpected: {item}" for item in (found_counts - expected_counts).elements()]
    shown = sorted(lines, key=lambda line: line.partition(" ")[2])[:SHOWN_DIFFERENCES_MAX]
    heading = f"These are {len(shown)} of {len(lines)} differences in {what}:"
    require(result, not lines, "\n  ".join([heading, *shown]))
