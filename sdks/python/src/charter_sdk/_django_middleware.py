"""The middleware that holds a response of Django back until the request's commits are in effect in Charter."""

import re
from collections.abc import Callable
from contextlib import nullcontext
from typing import Any

from django.db import connection, transaction
from django.http import HttpRequest, HttpResponse

from .marks import READING_METHODS, Marks

_MAY_WRITE = re.compile(r"\s*(INSERT|UPDATE|DELETE|MERGE|REPLACE|TRUNCATE|WITH|CALL)\b", re.IGNORECASE)


def _query(statement: str) -> list[Any]:
    # On PostgreSQL, a failure outside a savepoint would end the request's transaction.
    with transaction.atomic() if connection.in_atomic_block else nullcontext(), connection.cursor() as cursor:
        cursor.execute(statement)
        return list(cursor.fetchall())


class WaitForSync:
    """Waits after each request that has written to the default database. If the wait fails, the response is still sent.

    For another table or timeout, make a subclass with other `marks`.
    """

    marks = Marks(_query)

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        # `TestCase` wraps each request in a transaction that never commits.
        if connection.in_atomic_block:
            return self.get_response(request)
        has_begun = request.method not in READING_METHODS
        since = self.marks.begin_request() if has_begun else None

        def begin_at_first_write(execute: Callable[..., Any], sql: object, *arguments: object) -> object:
            nonlocal has_begun, since
            if not has_begun and _MAY_WRITE.match(str(sql)):
                has_begun = True
                since = self.marks.begin_request()
            return execute(sql, *arguments)

        with connection.execute_wrapper(begin_at_first_write):
            response = self.get_response(request)
        self.marks.end_request(since)
        return response
