"""Finds what programs are made of, and writes that as CycloneDX.

cargo-cyclonedx can't do this. It reads `cargo metadata`, which also names crates that no program contains, such as ring
and a driver for MySQL. It knows neither the dashboard's libraries nor the packages of an image.
"""

import json
import re
import tomllib
import uuid
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from urllib.parse import quote

from checkout import CHECKOUT, VERSION, output_of

FILE_NAME = "sbom.cdx.json"
DASHBOARD_NOTICES = CHECKOUT / "dashboard/dist/assets/licenses.txt"
CRATE_WITH_DASHBOARD = "charter-http"
TREE_LINE = re.compile(r"(?P<depth>\d+)\|(?P<name>\S+) v(?P<version>[^ |]+).*\|(?P<license>.*)\|")


@dataclass(eq=False)
class Component:
    ecosystem: str
    name: str
    version: str
    license: str = ""
    sha256: str = ""
    qualifiers: str = ""
    dependencies: set["Component"] = field(default_factory=set)

    def url(self) -> str:
        return f"pkg:{self.ecosystem}/{quote(self.name)}@{quote(self.version)}{self.qualifiers}"

    def as_cyclonedx(self) -> dict[str, object]:
        entry: dict[str, object] = {
            "type": "library",
            "bom-ref": self.url(),
            "name": self.name,
            "version": self.version,
            "purl": self.url(),
        }
        if self.license:
            # Old crates write `MIT/Apache-2.0`.
            entry["licenses"] = [{"expression": re.sub(r" */ *", " OR ", self.license)}]
        if self.sha256:
            entry["hashes"] = [{"alg": "SHA-256", "content": self.sha256}]
        return entry


def cargo(*arguments: str) -> str:
    return output_of("cargo", *arguments, "--quiet", "--locked", "--manifest-path", CHECKOUT / "Cargo.toml")


def dashboard_libraries() -> set[Component]:
    """The bundler lists what it has put into the dashboard, which is less than the lock file has."""
    listed = DASHBOARD_NOTICES.read_text()
    headings = re.findall(r"^## (\S+) - (\S+) \((.+)\)$", listed, re.MULTILINE)
    return {Component("npm", name, version, license) for name, version, license in headings}


@cache
def linked_crates() -> dict[str, Component]:
    """Returns the crates by `NAME VERSION`. Cargo.lock also has those of tests, macros and other systems."""
    locked = tomllib.loads((CHECKOUT / "Cargo.lock").read_text())["package"]
    checksums = {f"{crate['name']} {crate['version']}": crate.get("checksum", "") for crate in locked}
    # Crates that are built together share their features, and so their optional dependencies.
    shipped = Path(__file__).with_name("shipped-crates.txt").read_text().split()
    selection = [f"--package={name}" for name in shipped]
    tree = cargo("tree", *selection, "--edges=normal,no-proc-macro", "--prefix=depth", "--format=|{p}|{l}|")
    crates: dict[str, Component] = {}
    ancestors: list[Component] = []
    for line in TREE_LINE.finditer(tree):
        key = f"{line['name']} {line['version']}"
        if key not in crates:
            crates[key] = Component("cargo", line["name"], line["version"], line["license"], checksums[key])
        del ancestors[int(line["depth"]) :]
        if ancestors:
            ancestors[-1].dependencies.add(crates[key])
        ancestors.append(crates[key])
    crates[f"{CRATE_WITH_DASHBOARD} {VERSION}"].dependencies |= dashboard_libraries()
    return crates


def crates_of(programs: set[str]) -> set[Component]:
    workspace = json.loads(cargo("metadata", "--no-deps", "--format-version=1"))["packages"]
    crate_of_program = {
        target["name"]: f"{crate['name']} {crate['version']}"
        for crate in workspace
        for target in crate["targets"]
        if "bin" in target["kind"]
    }
    return {linked_crates()[crate_of_program[program]] for program in programs}


def all_below(root: Component) -> list[Component]:
    found: set[Component] = set()
    waiting = [root]
    while waiting:
        new = waiting.pop().dependencies - found
        found |= new
        waiting.extend(new)
    return sorted(found, key=Component.url)


def bill_of_materials(name: str, programs: set[str], system: Iterable[Component] = ()) -> str:
    """It has no time, and its serial number follows from its content, so that the same programs give the same bytes."""
    rust = Component("generic", "rust-std", output_of("rustc", "--version").split()[1], "MIT OR Apache-2.0")
    product = Component("generic", name, VERSION, "Apache-2.0", dependencies={rust, *crates_of(programs), *system})
    components = all_below(product)
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": product.as_cyclonedx() | {"type": "application"}},
        "components": [component.as_cyclonedx() for component in components],
        "dependencies": [
            {"ref": component.url(), "dependsOn": sorted(map(Component.url, component.dependencies))}
            for component in [product, *components]
        ],
    }
    document["serialNumber"] = uuid.uuid5(uuid.NAMESPACE_URL, json.dumps(document)).urn
    return json.dumps(document, indent=1) + "\n"
