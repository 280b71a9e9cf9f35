"""Checks, sharing and filtered lists with Charter."""

from ._catalog import CatalogChange, CatalogResult
from ._customers import CustomerContent
from .access_requests import AccessRequest
from .async_client import AsyncCharter
from .client import Charter
from .comparison import Comparison, Difference
from .errors import CharterError, Conflict, Denied, Invalid, NotFound, Unauthenticated, Unavailable
from .feed import FeedPage
from .filter import Filter
from .items import Change, ChangeResult
from .marks import Marks, NotInEffect

__all__ = [
    "AccessRequest",
    "AsyncCharter",
    "CatalogChange",
    "CatalogResult",
    "Change",
    "ChangeResult",
    "Charter",
    "CharterError",
    "Comparison",
    "Conflict",
    "CustomerContent",
    "Denied",
    "Difference",
    "FeedPage",
    "Filter",
    "Invalid",
    "Marks",
    "NotFound",
    "NotInEffect",
    "Unauthenticated",
    "Unavailable",
]
