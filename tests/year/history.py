"""The model's periods of access. All access is computed anew after each change, and at the end of each grant."""

from dataclasses import dataclass, field
from datetime import datetime

from model import Access, Model


@dataclass(frozen=True)
class Period:
    access: Access
    began: datetime
    ended: datetime | None
    # These count the model's changes. Two commands can have the same time in the log, so times don't give their order.
    first_step: int = field(default=0, compare=False)
    ending_step: int | None = field(default=None, compare=False)

    def includes(self, step: int) -> bool:
        return self.first_step <= step and (self.ending_step is None or step < self.ending_step)


class History:
    def __init__(self) -> None:
        # This has what began or ended since a caller last cleared it.
        self.changed: set[Access] = set()
        self.times_of_steps: list[datetime] = []
        self._ended: list[Period] = []
        self._first_steps: dict[Access, int] = {}

    def pass_time(self, model: Model, now: datetime) -> None:
        ends = {grant.until for grant in model.grants if grant.until is not None and model.now < grant.until <= now}
        for end in sorted(ends):
            model.now = end
            self.record(model)
        model.now = now

    def record(self, model: Model) -> None:
        accesses = model.accesses(model.now)
        step = len(self.times_of_steps)
        self.times_of_steps.append(model.now)
        self.changed |= accesses ^ self._first_steps.keys()
        for access in self._first_steps.keys() - accesses:
            first_step = self._first_steps.pop(access)
            self._ended.append(Period(access, self.times_of_steps[first_step], model.now, first_step, step))
        for access in accesses - self._first_steps.keys():
            self._first_steps[access] = step

    def periods(self) -> list[Period]:
        lasting = [Period(access, self.times_of_steps[step], None, step) for access, step in self._first_steps.items()]
        return self._ended + lasting

    def periods_between(self, start: datetime, end: datetime) -> list[Period]:
        """Returns the periods that overlap a span. A period that outlasts the span has no end."""
        return [
            Period(period.access, period.began, period.ended if period.ended and period.ended < end else None)
            for period in self.periods()
            if period.began < end and (period.ended is None or start < period.ended)
        ]
