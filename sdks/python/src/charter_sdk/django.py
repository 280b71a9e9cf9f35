"""A filter as a condition for Django's `QuerySet.filter`."""

from typing import Any

from django.db import models
from django.db.backends.base.base import BaseDatabaseWrapper
from django.db.models.sql.compiler import SQLCompiler

from ._columns import KeyType, database_named
from .filter import Filter
from .sql import Column, condition


def allowed(filter: Filter, id: str, folder: str | None) -> models.Q:
    """Returns the condition on two fields, such as `pk` and `folder`. `folder` is None if the model has none."""
    return models.Q(_Allowed(filter, id, folder))


class _Allowed(models.Func):
    def __init__(self, filter: Filter, id: str, folder: str | None) -> None:
        names = [id] if folder is None else [id, folder]
        super().__init__(*map(models.F, names), output_field=models.BooleanField())
        self.charter_filter = filter

    def as_sql(
        self, compiler: SQLCompiler, connection: BaseDatabaseWrapper, *_: object, **__: object
    ) -> tuple[str, Any]:
        id, *folders = (_column(compiler, source) for source in self.get_source_expressions())
        folder = folders[0] if folders else None
        return condition(self.charter_filter, id, folder, database_named(connection.vendor), "%s")


def _column(compiler: SQLCompiler, source: models.Expression) -> Column:
    sql, parameters = compiler.compile(source)
    if parameters:
        raise TypeError("the id and the folder of a filter are fields, and not computed values")
    return Column(sql, _key_type(source.output_field))


def _key_type(field: object) -> KeyType:
    if isinstance(field, models.ForeignKey):
        return _key_type(field.target_field)
    if isinstance(field, models.IntegerField):
        return "bigint"
    if isinstance(field, models.UUIDField):
        return "uuid"
    if isinstance(field, models.CharField | models.TextField):
        return "text"
    raise TypeError(f"the key of a filter is a text, an integer or a UUID, and not a {type(field).__name__}")
