"""Packs a built `charter` as a wheel, from which pip installs the program. Usage: build_wheel.py BINARY FOLDER"""

import base64
import hashlib
import platform
import re
import stat
import sys
import tempfile
import zipfile
from pathlib import Path

from bill_of_materials import FILE_NAME, bill_of_materials
from checkout import CHECKOUT, output_of
from licence_notices import NOTICES_NAME, licence_notices

NAME = "charter_server"
# Those that Charter links and that every manylinux system has, besides the loader.
SYSTEM_LIBRARIES = {"libc.so.6", "libdl.so.2", "libgcc_s.so.1", "libm.so.6", "libpthread.so.0", "librt.so.1"}


def platform_tag(binary: Path) -> str:
    """Names the oldest C library that runs the program, so that pip refuses the wheel on an older system."""
    headers = output_of("objdump", "--private-headers", binary)
    libraries = {name for name in re.findall(r"NEEDED\s+(\S+)", headers) if not name.startswith("ld-linux")}
    minor_versions = [int(minor) for minor in re.findall(r"\bGLIBC_2\.(\d+)", headers)]
    if not minor_versions or not libraries <= SYSTEM_LIBRARIES:
        return f"linux_{platform.machine()}"
    return f"manylinux_2_{max(minor_versions)}_{platform.machine()}"


def without_symbols(binary: Path) -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        stripped = Path(folder, "charter")
        output_of("strip", "-o", stripped, binary)
        return stripped.read_bytes()


def record_line(path: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{path},sha256={digest},{len(content)}\n"


def main(binary: Path, folder: Path) -> None:
    version = output_of(binary, "--version").split()[1]
    tag = f"py3-none-{platform_tag(binary)}"
    info = f"{NAME}-{version}.dist-info"
    program = f"{NAME}-{version}.data/scripts/charter"
    metadata = (
        f"Metadata-Version: 2.4\nName: {NAME.replace('_', '-')}\nVersion: {version}\n"
        "Summary: The program `charter`: a control plane for permissions\n"
        f"License-Expression: Apache-2.0\nLicense-File: LICENSE\nLicense-File: {NOTICES_NAME}\n"
    )
    files = {
        program: without_symbols(binary),
        f"{info}/licenses/LICENSE": (CHECKOUT / "LICENSE").read_bytes(),
        f"{info}/licenses/{NOTICES_NAME}": licence_notices({"charter"}).encode(),
        f"{info}/sboms/{FILE_NAME}": bill_of_materials("charter-server", {"charter"}).encode(),
        f"{info}/METADATA": metadata.encode(),
        f"{info}/WHEEL": f"Wheel-Version: 1.0\nGenerator: charter\nRoot-Is-Purelib: false\nTag: {tag}\n".encode(),
    }
    record = "".join(record_line(path, content) for path, content in files.items()) + f"{info}/RECORD,,\n"
    files[f"{info}/RECORD"] = record.encode()
    folder.mkdir(parents=True, exist_ok=True)
    target = folder / f"{NAME}-{version}-{tag}.whl"
    with zipfile.ZipFile(target, "w") as wheel:
        for path, content in files.items():
            entry = zipfile.ZipInfo(path)
            entry.external_attr = (stat.S_IFREG | (0o755 if path == program else 0o644)) << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED, compresslevel=1)
    print(target)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]))
