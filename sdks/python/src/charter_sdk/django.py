"""A filter as a condition for Django's `QuerySet.filter`, and the middleware `WaitForSync`."""

from collections.abc import Mapping
from typing import Any, overload

from django.db import models
from django.db.backends.base.base import BaseDatabaseWrapper
from django.db.models.sql.compiler import SQLCompiler

from ._columns import (
    KeyType,
    Unstated,
    database_named,
    parent_columns,
    private_column,
    stated_key_types,
    unknown_key_type,
)
from ._django_middleware import WaitForSync
from .filter import Filter
from .sql import Column, _UuidAsDigits, condition

__all__ = ["WaitForSync", "allowed"]


@overload
def allowed(
    filter: Filter,
    id: str,
    folder: None = None,
    *,
    private: str | None = None,
    id_type: KeyType | None = None,
) -> models.Q: ...


@overload
def allowed(
    filter: Filter,
    id: str,
    folder: str | None = None,
    *,
    parents: Mapping[str, str] | None = None,
    private: str | None,
    id_type: KeyType | None = None,
    folder_type: KeyType | None = None,
    key_types: Mapping[str, KeyType] | None = None,
) -> models.Q: ...


def allowed(
    filter: Filter,
    id: str,
    folder: str | None = None,
    *,
    parents: Mapping[str, str] | None = None,
    private: str | Unstated | None = Unstated.UNSTATED,
    id_type: KeyType | None = None,
    folder_type: KeyType | None = None,
    key_types: Mapping[str, KeyType] | None = None,
) -> models.Q:
    """Returns the condition on the fields with a row's id and parent, such as `pk` and `folder`.

    `parents` has a field for each type of parent, nearest first. A row lies in the first parent that is not NULL.
    `private` names a boolean field, and a row in which it is true gets nothing from its parent. A call with a parent's
    field needs `private`, which is None if the table has no private rows.

    For a field of another class than Django's texts, integers and UUIDs, say how the database stores its values: in
    `id_type`, in `folder_type`, or in `key_types` under the type of the parent.
    """
    stated = stated_key_types(folder_type, key_types)
    fields = parent_columns(folder, parents)
    expression = _Allowed(filter, id, fields, private_column(private, fields), id_type, stated)
    return models.Q(_Holds(expression, True))


class _Holds(models.Lookup):
    """On MySQL, Django adds `= True` to a condition that is no lookup, which keeps the database from using an index."""

    prepare_rhs = False

    def as_sql(self, compiler: SQLCompiler, connection: BaseDatabaseWrapper) -> tuple[str, Any]:
        return compiler.compile(self.lhs)


class _Allowed(models.Func):
    def __init__(
        self,
        filter: Filter,
        id: str,
        parents: dict[str, str],
        private: str | None,
        id_type: KeyType | None,
        key_types: dict[str, KeyType],
    ) -> None:
        fields = [id, *parents.values()] if private is None else [id, *parents.values(), private]
        super().__init__(*map(models.F, fields), output_field=models.BooleanField())
        self.charter_filter = filter
        self.parent_types = list(parents)
        self.has_private = private is not None
        self.id_type = id_type
        self.key_types = key_types

    def as_sql(
        self, compiler: SQLCompiler, connection: BaseDatabaseWrapper, *_: object, **__: object
    ) -> tuple[str, Any]:
        id_source, *parent_sources = self.get_source_expressions()
        private = _name_of(compiler, parent_sources.pop()) if self.has_private else None
        id = _column(compiler, id_source, self.id_type, "id_type")
        parents = {
            name: _column(compiler, source, self.key_types.get(name), "key_types")
            for name, source in zip(self.parent_types, parent_sources, strict=True)
        }
        database = database_named(connection.vendor)
        return condition(self.charter_filter, id, None, database, "%s", parents=parents, private=private)


def _name_of(compiler: SQLCompiler, source: models.Expression) -> str:
    sql, parameters = compiler.compile(source)
    if parameters:
        raise TypeError("the columns of a filter are fields, and not computed values")
    return sql


def _column(compiler: SQLCompiler, source: models.Expression, stated_type: KeyType | None, argument: str) -> Column:
    sql = _name_of(compiler, source)
    field = _stored_field(source.output_field)
    if isinstance(field, models.GenericIPAddressField) and compiler.connection.vendor == "postgresql":
        # PostgreSQL stores an address as `inet`, and a cast to text would add a netmask.
        sql = f"host({sql})"
    is_on_mysql = compiler.connection.vendor == "mysql" and not getattr(compiler.connection, "mysql_is_mariadb", False)
    if isinstance(field, models.UUIDField) and stated_type is None and is_on_mysql:
        return _UuidAsDigits(sql, "uuid")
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
