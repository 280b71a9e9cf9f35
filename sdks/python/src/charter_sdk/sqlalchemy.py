"""A filter as a condition for SQLAlchemy's `where`."""

import traceback
from collections.abc import Mapping
from typing import Any

import sqlalchemy as sa
from sqlalchemy.ext.compiler import compiles
from sqlalchemy.sql import lambdas
from sqlalchemy.sql.compiler import SQLCompiler
from sqlalchemy.sql.functions import FunctionElement

from ._columns import (
    Database,
    KeyType,
    Lists,
    compared_form,
    database_named,
    denied_form,
    parameter,
    parent_columns,
    rows_of,
    stated_key_types,
    unknown_key_type,
)
from .filter import Filter

# With one of these methods, a `TypeDecorator` may store another value than the key that Charter has.
_CONVERSIONS = (
    "process_bind_param",
    "process_result_value",
    "bind_processor",
    "result_processor",
    "bind_expression",
    "column_expression",
)


def allowed(
    filter: Filter,
    id: sa.SQLColumnExpression[Any],
    folder: sa.SQLColumnExpression[Any] | None = None,
    *,
    parents: Mapping[str, sa.SQLColumnExpression[Any]] | None = None,
    id_type: KeyType | None = None,
    folder_type: KeyType | None = None,
    key_types: Mapping[str, KeyType] | None = None,
) -> sa.ColumnElement[bool]:
    """Returns the condition on a row's id and parent, such as `Doc.id` and `Doc.folder_id`.

    `parents` has a column for each type of parent, nearest first. A row lies in the first parent that is not NULL.

    For a column of another type than `String`, `Integer` and `Uuid`, say how the database stores its values: in
    `id_type`, in `folder_type`, or in `key_types` under the type of the parent.
    """
    _refuse_cached_lambda()
    columns = parent_columns(folder, parents)
    stated = stated_key_types(folder_type, key_types)
    # A column with a stated type may convert its values, so that a key of any form may be meant for a row.
    is_strict = bool(parents) or id_type is not None
    id_type = id_type or _key_type(id.label(None).type, "id_type")
    key_types = {name: stated.get(name) or _key_type(columns[name].label(None).type, "key_types") for name in columns}
    lists = Lists.of(filter, id_type, key_types, is_strict=is_strict)
    if filter.all:
        return _Everything()
    # The condition is never NULL, because NULL would hide a row from the negation too.
    parent_allows: sa.ColumnElement[bool] = sa.true() if filter.top else sa.false()
    for name, column in reversed(columns.items()):
        is_listed = _IsAmong(column, _keys(lists.parents[name], key_types[name]))
        parent_allows = (is_listed & column.is_not(None)) | (column.is_(None) & parent_allows)
    is_allowed = _IsAmong(id, _keys(lists.allow, id_type))
    is_no_exception = _IsNoException(id, _keys(lists.deny, id_type))
    return is_allowed | (parent_allows & is_no_exception)


def _refuse_cached_lambda() -> None:
    """SQLAlchemy calls a lambda once and keeps the result. Nothing but the stack shows that it is doing so."""
    if any(frame.f_globals is vars(lambdas) for frame, _ in traceback.walk_stack(None)):
        raise TypeError(
            "`allowed` can't be called in a lambda that SQLAlchemy caches, because all users would get the rows of the "
            "first user. Pass the condition itself: `with_loader_criteria(Doc, allowed(…))`"
        )


def _key_type(column_type: object, argument: str) -> KeyType:
    if isinstance(column_type, sa.TypeDecorator) and not _converts_values(type(column_type)):
        return _key_type(column_type.impl_instance, argument)
    if isinstance(column_type, sa.Integer):
        return "bigint"
    if isinstance(column_type, sa.Uuid):
        return "uuid"
    if isinstance(column_type, sa.String):
        return "text"
    raise unknown_key_type(type(column_type).__name__, argument)


def _converts_values(decorator: type) -> bool:
    return any(getattr(decorator, name) is not getattr(sa.TypeDecorator, name) for name in _CONVERSIONS)


def _keys(keys: list[str], key_type: KeyType) -> sa.BindParameter[list[str]]:
    return sa.bindparam(None, keys, type_=_Keys(key_type))


class _Keys(sa.TypeDecorator[list[str]]):
    """The keys are a parameter, so a statement from SQLAlchemy's cache never has those of another user."""

    impl = sa.Text
    cache_ok = True

    def __init__(self, key_type: KeyType) -> None:
        super().__init__()
        self.key_type = key_type

    def process_bind_param(self, value: list[str] | None, dialect: sa.Dialect) -> str:
        return parameter(value or [], self.key_type, database_named(dialect.name))


class _Condition(FunctionElement[bool]):
    """SQL that depends on the database, which is known only when the statement is compiled."""

    type = sa.Boolean()
    inherit_cache = True
    # Otherwise SQLAlchemy adds `= 1` on SQLite, which keeps the database from using an index.
    _is_implicitly_boolean = True


class _Everything(_Condition):
    """Unlike `sa.true()`, it refuses the databases on which the filters of other users would fail."""

    inherit_cache = True


class _IsAmong(_Condition):
    inherit_cache = True


class _IsNoException(_Condition):
    inherit_cache = True


@compiles(_Everything)
def _compile_everything(_: _Everything, compiler: SQLCompiler, **__: object) -> str:
    _database_of(compiler)
    return "(1 = 1)"


@compiles(_IsAmong)
@compiles(_IsNoException)
def _compile_comparison(element: _Condition, compiler: SQLCompiler, **options: object) -> str:
    column, keys = element.clauses
    assert isinstance(keys.type, _Keys)
    key_type = keys.type.key_type
    database = _database_of(compiler)
    value = f"({compiler.process(column, **options)})"
    rows = rows_of(compiler.process(keys, **options), key_type, database)
    if isinstance(element, _IsNoException):
        return f"({denied_form(key_type, database).format(value)} NOT IN {rows})"
    return f"({compared_form(key_type, database).format(value)} IN {rows})"


def _database_of(compiler: SQLCompiler) -> Database:
    # `str` of a statement has no database.
    return database_named("postgresql" if compiler.dialect.name == "default" else compiler.dialect.name)
