"""What `compare` takes and returns."""

import json
from dataclasses import dataclass, field
from typing import Literal

from .items import Change

Kind = Literal["user", "group", "member", "role", "grant", "ceiling", "customer"]


@dataclass(frozen=True)
class NotRepaired:
    """Why Charter left a difference alone. The code `stale` says that the thing changed during the comparison."""

    code: str
    detail: str


@dataclass(frozen=True)
class Difference:
    """An item that does not hold, and what a repair does with it: `created`, `changed` or `removed`."""

    outcome: str
    change: Change
    changed: list[str] = field(default_factory=list, compare=False)
    not_repaired: NotRepaired | None = None

    def __str__(self) -> str:
        refusal = "" if self.not_repaired is None else f" (not repaired: {self.not_repaired.code})"
        return f"{self.outcome} {json.dumps(self.change, sort_keys=True)}{refusal}"


@dataclass(frozen=True)
class Comparison:
    """The differences of the stated items come first, and then what only Charter has."""

    differences: list[Difference]
    warnings: list[str]
