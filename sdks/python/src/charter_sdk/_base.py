"""The methods of both clients that send nothing."""

import copy
from typing import TYPE_CHECKING, Generic, Self

from ._calls import path_segment, user_to_act_for
from ._session import Session
from .errors import invalid_argument

# Type variables have defaults only from Python 3.13, and type checkers bring `typing_extensions` with them.
if TYPE_CHECKING:
    from typing_extensions import TypeVar

    Permission = TypeVar("Permission", bound=str, default=str)
else:
    from typing import TypeVar

    Permission = TypeVar("Permission", bound=str)

__all__ = ["BaseClient", "Permission"]


class BaseClient(Generic[Permission]):
    def __init__(self, session: Session) -> None:
        self._session = session
        self._acting_for: str | None = None
        self._customer_type = "folder"

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self._session.url!r})"

    def acting_for(self, user: str) -> Self:
        """Returns a client whose changes are this user's. It shares the connections and the version with this one."""
        client = copy.copy(self)
        client._acting_for = user_to_act_for(user)
        return client

    def with_customer_type(self, type: str) -> Self:
        """Returns a client whose customers are containers of this type, such as `organisation`, instead of folders."""
        if not isinstance(type, str) or not type or ":" in type:
            raise invalid_argument("type", "must be the name of a container type")
        client = copy.copy(self)
        client._customer_type = type
        return client

    def _home(self, customer: str) -> str:
        path_segment("customer", customer)
        return f"{self._customer_type}:{customer}"

    def _as_application(self) -> Self:
        client = copy.copy(self)
        client._acting_for = None
        return client

    @property
    def version(self) -> int:
        """The highest policy version that this client has seen. No server answers it from an earlier one."""
        return self._session.version

    def observe(self, version: int) -> None:
        """Takes the `version` of another process, so that this client sees that one's changes."""
        self._session.observe(version)
