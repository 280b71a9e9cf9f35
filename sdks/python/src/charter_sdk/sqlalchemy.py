"""A filter as a condition for SQLAlchemy's `where`."""

import traceback
from collections.abc import Callable, Mapping
from enum import Enum, auto
from typing import Any, overload

import sqlalchemy as sa
from sqlalchemy.ext.compiler import compiles
from sqlalchemy.sql import lambdas
from sqlalchemy.sql.compiler import SQLCompiler
from sqlalchemy.sql.functions import FunctionElement
from sqlalchemy.sql.visitors import InternalTraversal

from ._columns import (
    KeyType,
    Lists,
    Unstated,
    database_named,
    parent_columns,
    private_column,
    stated_key_types,
    unknown_key_type,
)
from ._condition import Shape, Slot, Writer, has_placeholder_for_each_key
from ._parameters import long_forms_match, parameter, short_forms, sought_forms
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


@overload
def allowed(
    filter: Filter,
    id: sa.SQLColumnExpression[Any],
    folder: None = None,
    *,
    private: sa.SQLColumnExpression[Any] | None = None,
    id_type: KeyType | None = None,
) -> sa.ColumnElement[bool]: ...


@overload
def allowed(
    filter: Filter,
    id: sa.SQLColumnExpression[Any],
    folder: sa.SQLColumnExpression[Any] | None = None,
    *,
    parents: Mapping[str, sa.SQLColumnExpression[Any]] | None = None,
    private: sa.SQLColumnExpression[Any] | None,
    id_type: KeyType | None = None,
    folder_type: KeyType | None = None,
    key_types: Mapping[str, KeyType] | None = None,
) -> sa.ColumnElement[bool]: ...


def allowed(
    filter: Filter,
    id: sa.SQLColumnExpression[Any],
    folder: sa.SQLColumnExpression[Any] | None = None,
    *,
    parents: Mapping[str, sa.SQLColumnExpression[Any]] | None = None,
    private: sa.SQLColumnExpression[Any] | Unstated | None = Unstated.UNSTATED,
    id_type: KeyType | None = None,
    folder_type: KeyType | None = None,
    key_types: Mapping[str, KeyType] | None = None,
) -> sa.ColumnElement[bool]:
    """Returns the condition on a row's id and parent, such as `Doc.id` and `Doc.folder_id`.

    `parents` has a column for each type of parent, nearest first. A row lies in the first parent that is not NULL.
    `private` is a boolean column, and a row in which it is true gets nothing from its parent. A call with a parent's
    column needs `private`, which is None if the table has no private rows.

    For a column of another type than `String`, `Integer` and `Uuid`, say how the database stores its values: in
    `id_type`, in `folder_type`, or in `key_types` under the type of the parent.
    """
    _refuse_cached_lambda()
    columns = parent_columns(folder, parents)
    private = private_column(private, columns)
    stated = stated_key_types(folder_type, key_types)
    id_type = id_type or _key_type(id.label(None).type, "id_type")
    key_types = {name: stated.get(name) or _key_type(columns[name].label(None).type, "key_types") for name in columns}
    lists = Lists.of(filter, id_type, key_types)
    shape = Shape.of(filter, lists)
    return _Allowed(shape, [id, *columns.values()], private, lists)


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


class _Keys(sa.TypeDecorator[list[str]]):
    """Turns keys into the text for one placeholder, once the database is known."""

    impl = sa.Text
    cache_ok = True

    def __init__(self, key_type: KeyType, is_narrowing: bool) -> None:
        super().__init__()
        self.key_type = key_type
        self.is_narrowing = is_narrowing

    def process_bind_param(self, value: list[str] | None, dialect: sa.Dialect) -> str:
        return parameter(value or [], self.key_type, database_named(dialect.name), is_narrowing=self.is_narrowing)


class _Decimal(sa.TypeDecorator[str]):
    """Casts each key as `_syntax.MYSQL_DECIMAL` does."""

    impl = sa.Text
    cache_ok = True

    def bind_expression(self, bindvalue: sa.BindParameter[str]) -> sa.ColumnElement[Any]:
        return sa.cast(sa.type_coerce(bindvalue, sa.Text), sa.DECIMAL(65, 10))


class _LongForms(sa.types.UserDefinedType[list[str]]):
    """Writes `long_forms_match` for a column into the statement, each time that the statement is executed."""

    cache_ok = True

    def __init__(self, column: str) -> None:
        self.column = column

    def literal_processor(self, dialect: sa.Dialect) -> Callable[[list[str]], str]:
        return lambda value: long_forms_match(self.column, value)


class _Binding(Enum):
    """A way to bind the keys of a slot."""

    ONE_TEXT = auto()
    EACH_FORM = auto()
    EACH_SHORT_FORM = auto()
    LONG_FORMS = auto()


class _Allowed(FunctionElement[bool]):
    """SQL that depends on the database, which is known only when the statement is compiled.

    The keys are parameters, and the shape is part of the key in SQLAlchemy's cache. So a cached statement never has
    anything of another user's filter.
    """

    type = sa.Boolean()
    inherit_cache = True
    # Otherwise SQLAlchemy adds `= 1` on SQLite and MySQL, which keeps the database from using an index.
    _is_implicitly_boolean = True
    _traverse_internals = [  # noqa: RUF012 - the base class declares it
        *FunctionElement._traverse_internals,
        ("shape", InternalTraversal.dp_plain_obj),
        ("has_private", InternalTraversal.dp_boolean),
    ]

    def __init__(
        self,
        shape: Shape,
        columns: list[sa.SQLColumnExpression[Any]],
        private: sa.SQLColumnExpression[Any] | None,
        lists: Lists,
    ) -> None:
        self.shape = shape
        self.has_private = private is not None
        privates = [] if private is None else [private]
        parameters = [_bound(lists, slot, binding) for slot, binding in _parameters_in(shape)]
        super().__init__(*columns, *privates, *parameters)


def _parameters_in(shape: Shape) -> list[tuple[Slot, _Binding]]:
    """Returns the slots, each in every way in which any database binds it."""
    parameters = [(Slot(place, is_narrowing=False), _Binding.ONE_TEXT) for place in range(len(shape.key_types) + 1)]
    for place in shape.narrowing_lists or ():
        bindings = _Binding if shape.key_types[place] == "uuid" else [_Binding.ONE_TEXT, _Binding.EACH_FORM]
        parameters += [(Slot(place, is_narrowing=True), binding) for binding in bindings]
    return parameters


def _bound(lists: Lists, slot: Slot, binding: _Binding) -> sa.BindParameter[Any]:
    keys = lists.keys[slot.list]
    key_type = lists.types[slot.list]
    if binding is _Binding.ONE_TEXT:
        return sa.bindparam(None, keys, type_=_Keys(key_type, slot.is_narrowing))
    if binding is _Binding.LONG_FORMS:
        return sa.bindparam(None, keys, literal_execute=True)
    forms = short_forms(keys) if binding is _Binding.EACH_SHORT_FORM else sought_forms(keys, key_type, "mysql")
    # Without NULL, MySQL would put a single key in the place of the column in the exact part.
    return sa.bindparam(None, [*forms, None], type_=_Decimal if key_type == "bigint" else sa.Text, expanding=True)


@compiles(_Allowed)
def _compile(element: _Allowed, compiler: SQLCompiler, **options: object) -> str:
    # `str` of a statement has no database.
    database = database_named("postgresql" if compiler.dialect.name == "default" else compiler.dialect.name)
    clauses = iter(element.clauses)

    def next_column() -> str:
        column = next(clauses)
        sql = compiler.process(column, **options)
        return sql if isinstance(column, sa.ColumnClause) else f"({sql})"

    columns = [next_column() for _ in element.shape.key_types]
    private = next_column() if element.has_private else None
    parameters = dict(zip(_parameters_in(element.shape), clauses, strict=True))

    def bind(slot: Slot) -> str:
        if not has_placeholder_for_each_key(slot, database):
            return compiler.process(parameters[slot, _Binding.ONE_TEXT], **options)
        if element.shape.key_types[slot.list] != "uuid" or getattr(compiler.dialect, "is_mariadb", False):
            return compiler.process(parameters[slot, _Binding.EACH_FORM], **options)
        short = compiler.process(parameters[slot, _Binding.EACH_SHORT_FORM], **options)
        long = sa.type_coerce(parameters[slot, _Binding.LONG_FORMS], _LongForms(columns[slot.list]))
        return f"{short} OR {compiler.process(long, **options)}"

    return Writer(element.shape, database, columns, private, bind).condition()
