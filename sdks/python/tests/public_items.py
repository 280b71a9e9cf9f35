"""Prints the public items of the SDK, in the lines that tests/compat/compare.sh compares with earlier releases."""

import ast
import dataclasses
import importlib
import inspect
import pkgutil
import typing
from collections.abc import Callable, Iterator
from types import ModuleType

import charter_sdk

# Programs call these through the language's syntax.
PROTOCOL_METHODS = {"__init__", "__call__", "__enter__", "__exit__", "__aenter__", "__aexit__"}


def is_of_the_sdk(item: object) -> bool:
    return str(getattr(item, "__module__", "")).startswith("charter_sdk")


def assigned_names(statements: list[ast.stmt]) -> Iterator[str]:
    """Only the source tells a module's own constants and aliases of types from those that it imports."""
    for statement in statements:
        if isinstance(statement, ast.Assign):
            yield from (target.id for target in statement.targets if isinstance(target, ast.Name))
        elif isinstance(statement, ast.AnnAssign) and isinstance(statement.target, ast.Name):
            yield statement.target.id


def public_names(module: ModuleType) -> list[str]:
    if hasattr(module, "__all__"):
        return list(module.__all__)
    statements = ast.parse(inspect.getsource(module)).body
    definitions = ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef
    defined = [statement.name for statement in statements if isinstance(statement, definitions)]
    assigned = [name for name in assigned_names(statements) if not isinstance(getattr(module, name), typing.TypeVar)]
    return [name for name in defined + assigned if not name.startswith("_")]


def attributes_of_instances(owner: type) -> Iterator[str]:
    yield from inspect.get_annotations(owner)
    for node in ast.walk(ast.parse(inspect.getsource(owner))):
        if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self":
            yield node.attr


def describe_function(path: str, function: Callable[..., object]) -> Iterator[str]:
    is_async = inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function)
    yield f"{path}: {'async' if is_async else 'function'}"
    parameters = [parameter for name, parameter in inspect.signature(function).parameters.items() if name != "self"]
    for position, parameter in enumerate(parameters, start=1):
        if parameter.kind in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD):
            yield f"{path}: {parameter.kind.description}"
            continue
        entry = f"{path} parameter {parameter.name}"
        if parameter.kind != parameter.POSITIONAL_ONLY:
            yield f"{entry}: keyword"
        if parameter.kind != parameter.KEYWORD_ONLY:
            yield f"{entry}: position {position}"
        if parameter.default is parameter.empty:
            yield f"{path}: !{parameter.name}"
        elif isinstance(parameter.default, str | int | float | None):
            yield f"{entry}: default {parameter.default!r}"


def describe_class(path: str, described: type) -> Iterator[str]:
    if typing.is_typeddict(described):
        yield from (f"{path} key {key}" for key in inspect.get_annotations(described))
        yield from (f"{path}: !{key}" for key in vars(described)["__required_keys__"])
        return
    for base in described.__mro__[1:]:
        if issubclass(base, BaseException):
            yield f"{path}: is caught as {base.__name__}"
    if dataclasses.is_dataclass(described):
        yield f"{path}: dataclass"
    for owner in filter(is_of_the_sdk, described.__mro__):
        for name in {*vars(owner), *attributes_of_instances(owner)}:
            if not name.startswith("_") or name in PROTOCOL_METHODS:
                yield from describe(f"{path}.{name}", getattr(described, name, None))


def describe(path: str, item: object) -> Iterator[str]:
    yield path
    if inspect.isclass(item) and is_of_the_sdk(item):
        yield from describe_class(path, item)
    elif inspect.isfunction(item) or inspect.ismethod(item):
        yield from describe_function(path, item)
    elif typing.get_origin(item) is typing.Literal:
        yield from (f"{path}: = {word}" for word in typing.get_args(item))


def public_modules() -> Iterator[ModuleType]:
    yield charter_sdk
    for found in pkgutil.iter_modules(charter_sdk.__path__):
        if not found.name.startswith("_"):
            yield importlib.import_module(f"charter_sdk.{found.name}")


def main() -> None:
    # The package exports some items of its modules again. Their members are listed once, under the shorter name.
    # A module keeps an item that has moved elsewhere in its `__all__`, so that name needs the members too.
    paths_by_id: dict[int, str] = {}
    for module in public_modules():
        for name in public_names(module):
            item = getattr(module, name)
            path = f"{module.__name__}.{name}"
            first_path = paths_by_id.setdefault(id(item), path) if inspect.isclass(item) else path
            print(*(describe(path, item) if first_path == path or hasattr(module, "__all__") else [path]), sep="\n")


if __name__ == "__main__":
    main()
