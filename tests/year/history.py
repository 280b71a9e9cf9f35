"""The model's periods of access. All access is computed anew after each change, and at the end of each grant."""

from dataclasses import dataclass
from datetime import datetime

from model import Access, Model


@dataclass(frozen=True)
class Period:
    access: Access
    began: datetime
    ended: datetime | None


class History:
    def __init__(self) -> None:
        # This has what began or ended since a caller last cleared it.
        self.changed: set[Access] = set()
        self._ended: list[Period] = []
        self._began: dict[Access, datetime] = {}

    def pass_time(self, model: Model, now: datetime) -> None:
        ends = {grant.until for grant in model.grants if grant.until is not None and model.now < grant.until <= now}
        for end in sorted(ends):
            model.now = end
            self.record(model)
        model.now = now

    def record(self, model: Model) -> None:
        accesses = model.accesses(model.now)
        self.changed |= accesses ^ self._began.keys()
        for access in self._began.keys() - accesses:
            self._ended.append(Period(access, self._began.pop(access), model.now))
        for access in accesses - self._began.keys():
            self._began[access] = model.now

    def periods(self) -> list[Period]:
        return self._ended + [Period(access, began, None) for access, began in self._began.items()]

    def periods_between(self, start: datetime, end: datetime) -> list[Period]:
        """Returns the periods that overlap a span. A period that outlasts the span has no end."""
        return [
            Period(period.access, period.began, period.ended if period.ended and period.ended < end else None)
            for period in self.periods()
            if period.began < end and (period.ended is None or start < period.ended)
        ]
