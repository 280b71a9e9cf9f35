"""What a call raises. Decide by the class or by `code`, and never by the text."""

from collections.abc import Sequence


class CharterError(Exception):
    """A call was refused, or got no answer."""

    def __init__(
        self,
        code: str,
        detail: str = "",
        *,
        status: int | None = None,
        field: str | None = None,
        resource: str | None = None,
        missing: Sequence[str] = (),
        retry_after: float | None = None,
    ) -> None:
        super().__init__(code, detail)
        self.code = code
        self.detail = detail
        self.status = status
        self.field = field
        self.resource = resource
        self.missing = list(missing)
        self.retry_after = retry_after

    def __str__(self) -> str:
        place = f"{self.field}: " if self.field else ""
        return f"{place}{self.detail} ({self.code})".lstrip()


class Denied(CharterError):
    """The user, or the integration, may not do this. `missing` has the permissions that they lack."""


class NotFound(CharterError):
    """Something that the call names does not exist, or is hidden. `resource` has its kind."""


class Conflict(CharterError):
    """The change does not fit what Charter has, such as an id that is taken."""


class Unauthenticated(CharterError):
    """The application's token is wrong, or has ended."""


class Invalid(CharterError):
    """The call is wrong, and would be refused again."""


class Unavailable(CharterError):
    """Charter gave no answer. A change may have been made."""


def invalid_argument(field: str, detail: str) -> Invalid:
    return Invalid("invalid_argument", detail, field=field)
