"""A filter as a condition for Django's `QuerySet.filter`."""

from typing import Any

from django.db import models
from django.db.backends.base.base import BaseDatabaseWrapper
from django.db.models.sql.compiler import SQLCompiler

from ._columns import KeyType, database_named, require_keys_fit, unknown_key_type
from .filter import Filter
from .sql import Column, condition


def allowed(
    filter: Filter,
    id: str,
    folder: str | None,
    *,
    id_type: KeyType | None = None,
    folder_type: KeyType | None = None,
) -> models.Q:
    """Returns the condition on two fields, such as `pk` and `folder`. `folder` is None if the model has none.

    For a field of another class than Django's texts, integers and UUIDs, `id_type` or `folder_type` says how the
    database stores its values.
    """
    return models.Q(_Allowed(filter, id, folder, id_type, folder_type))


class _Allowed(models.Func):
    def __init__(
        self, filter: Filter, id: str, folder: str | None, id_type: KeyType | None, folder_type: KeyType | None
    ) -> None:
        names = [id] if folder is None else [id, folder]
        super().__init__(*map(models.F, names), output_field=models.BooleanField())
        self.charter_filter = filter
        self.id_type = id_type
        self.folder_type = folder_type

    def as_sql(
        self, compiler: SQLCompiler, connection: BaseDatabaseWrapper, *_: object, **__: object
    ) -> tuple[str, Any]:
        id_source, *folder_sources = self.get_source_expressions()
        id = _column(compiler, id_source, self.id_type, "id_type")
        if self.id_type is not None or hasattr(_stored_field(id_source.output_field), "from_db_value"):
            require_keys_fit(self.charter_filter, id.type)
        folder = _column(compiler, folder_sources[0], self.folder_type, "folder_type") if folder_sources else None
        return condition(self.charter_filter, id, folder, database_named(connection.vendor), "%s")


def _column(compiler: SQLCompiler, source: models.Expression, stated_type: KeyType | None, argument: str) -> Column:
    sql, parameters = compiler.compile(source)
    if parameters:
        raise TypeError("the id and the folder of a filter are fields, and not computed values")
    field = _stored_field(source.output_field)
    if isinstance(field, models.GenericIPAddressField) and compiler.connection.vendor == "postgresql":
        # PostgreSQL stores an address as `inet`, and a cast to text would add a netmask.
        sql = f"host({sql})"
    return Column(sql, stated_type or _key_type(field, argument))


def _stored_field(field: object) -> object:
    return _stored_field(field.target_field) if isinstance(field, models.ForeignKey) else field


def _key_type(field: object, argument: str) -> KeyType:
    if isinstance(field, models.IntegerField):
        return "bigint"
    if isinstance(field, models.UUIDField):
        return "uuid"
    if isinstance(field, models.CharField | models.TextField):
        return "text"
    raise unknown_key_type(type(field).__name__, argument)
