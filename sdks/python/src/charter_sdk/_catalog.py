"""Applies an application's catalog file, and reads it back. The server parses the file."""

import json
import os
from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from ._calls import Call, change_headers, path_segment
from ._replies import document, list_of, member, optional
from .errors import invalid_argument

CatalogFile = os.PathLike[str] | str | Mapping[str, Any]


@dataclass(frozen=True)
class CatalogChange:
    """An `object_type`, `permission`, `role` or `revision` that is `created`, `changed` or `deprecated`."""

    kind: str
    name: str
    change: str
    # The permissions that a role gains and loses.
    added: list[str]
    removed: list[str]


@dataclass(frozen=True)
class CatalogResult:
    """What a file has changed, or would change. A file is `outdated` if Charter has a later revision."""

    revision: int | None
    outdated: bool
    changes: list[CatalogChange]
    warnings: list[str]


def apply(file: CatalogFile, dry_run: bool) -> Call[CatalogResult]:
    path = "catalog?dry_run=true" if dry_run else "catalog"
    return Call("POST", path, {"file": _text_of(file)}, _read_result, change_headers())


def export(namespace: str) -> Call[dict[str, Any]]:
    return Call(
        "GET", f"catalog/{path_segment('namespace', namespace)}", None, partial(document, name="namespace", kind=str)
    )


def _text_of(file: CatalogFile) -> str:
    if isinstance(file, Mapping):
        return json.dumps(dict(file), ensure_ascii=False)
    if isinstance(file, str):
        if "\n" not in file and file.endswith((".yaml", ".yml", ".json")):
            raise invalid_argument("file", "looks like the name of a file: pass a `Path`, or the file's text")
        return file
    try:
        return Path(file).read_text(encoding="utf-8")
    except UnicodeDecodeError as error:
        raise invalid_argument("file", "must be saved as UTF-8") from error


def _read_result(body: object) -> CatalogResult:
    return CatalogResult(
        revision=optional(body, "revision", int),
        outdated=optional(body, "outdated", bool) or False,
        changes=[_read_change(row) for row in list_of(body, "changes", dict)],
        warnings=list_of(body, "warnings", str, may_be_absent=True),
    )


def _read_change(row: object) -> CatalogChange:
    return CatalogChange(
        kind=member(row, "kind", str),
        name=member(row, "name", str),
        change=member(row, "change", str),
        added=list_of(row, "added", str, may_be_absent=True),
        removed=list_of(row, "removed", str, may_be_absent=True),
    )
