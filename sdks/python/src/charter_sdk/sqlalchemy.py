"""A filter as a condition for SQLAlchemy's `where`."""

from typing import Any

import sqlalchemy as sa
from sqlalchemy.ext.compiler import compiles
from sqlalchemy.sql.compiler import SQLCompiler
from sqlalchemy.sql.functions import FunctionElement

from ._columns import KeyType, Lists, database_named, parameter, rows_of
from .filter import Filter


def allowed(
    filter: Filter, id: sa.SQLColumnExpression[Any], folder: sa.SQLColumnExpression[Any] | None
) -> sa.ColumnElement[bool]:
    """Returns the condition on two columns, such as `Doc.id` and `Doc.folder_id`. `folder` is None if there is none."""
    if filter.all:
        return sa.true()
    if folder is None:
        folder = sa.cast(sa.null(), sa.Text)
    id_type = _key_type(id)
    folder_type = _key_type(folder)
    lists = Lists.of(filter, id_type, folder_type)
    folder_allows = _is_among(folder, lists.parents, folder_type)
    if filter.top:
        folder_allows |= folder.is_(None)
    return _is_among(id, lists.allow, id_type) | (folder_allows & ~_is_among(id, lists.deny, id_type))


def _key_type(column: sa.SQLColumnExpression[Any]) -> KeyType:
    # A `TypeDecorator` is refused too: it may store another value than the key that Charter has.
    column_type: object = column.label(None).type
    if isinstance(column_type, sa.Integer):
        return "bigint"
    if isinstance(column_type, sa.Uuid):
        return "uuid"
    if isinstance(column_type, sa.String):
        return "text"
    raise TypeError(f"the key of a filter is a String, an Integer or a Uuid, and not a {type(column_type).__name__}")


def _is_among(column: sa.SQLColumnExpression[Any], keys: list[str], key_type: KeyType) -> sa.ColumnElement[bool]:
    return column.bool_op("IN")(_Rows(sa.bindparam(None, keys, type_=_Keys(key_type))))


class _Keys(sa.TypeDecorator[list[str]]):
    """The keys are a parameter, so a statement from SQLAlchemy's cache never has those of another user."""

    impl = sa.Text
    cache_ok = True

    def __init__(self, key_type: KeyType) -> None:
        super().__init__()
        self.key_type = key_type

    def process_bind_param(self, value: list[str] | None, dialect: sa.Dialect) -> str:
        return parameter(value or [], self.key_type, database_named(dialect.name))


class _Rows(FunctionElement[Any]):
    inherit_cache = True


@compiles(_Rows)
def _compile_rows(element: _Rows, compiler: SQLCompiler, **options: object) -> str:
    (keys,) = element.clauses
    assert isinstance(keys.type, _Keys)
    # `str` of a statement has no database.
    name = "postgresql" if compiler.dialect.name == "default" else compiler.dialect.name
    return rows_of(compiler.process(keys, **options), keys.type.key_type, database_named(name))
