"""Packs built programs as OCI images, each with its bill of materials. It needs neither root nor a container engine.

The files of each image stay in FOLDER/roots, from where the Dockerfile takes them.
Usage: build_images.py FOLDER_OF_PROGRAMS FOLDER [LEVEL_OF_GZIP]
"""

import gzip
import hashlib
import io
import json
import os
import platform
import shutil
import sys
import tarfile
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

from bill_of_materials import FILE_NAME, bill_of_materials
from checkout import CHECKOUT, VERSION
from image_root import USER_ID, Root
from licence_notices import NOTICES_NAME, licence_notices

MEDIA_TYPE = "application/vnd.oci.image"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
DATA_FOLDER = "/var/lib/charter"


@dataclass
class Image:
    name: str
    arguments: list[str]
    modules: list[str] = field(default_factory=list)
    utilities: list[str] = field(default_factory=list)
    folders: list[str] = field(default_factory=list)
    variables: list[str] = field(default_factory=list)


IMAGES = [
    Image(
        name="charter",
        arguments=["serve"],
        modules=["charter-module-acl", "charter-module-minetest"],
        # The watchdog of a module needs sh and rm. Backups leave a pod through cat, and a pod in maintenance sleeps.
        utilities=["sh", "rm", "cat", "sleep"],
        folders=[DATA_FOLDER],
        # CHARTER_DATA would override a configuration file.
        variables=["XDG_DATA_HOME=/var/lib"],
    ),
    Image(name="charter-kubernetes", arguments=["run"]),
]


def fill(root: Root, image: Image, built: Path) -> None:
    root.add_program(built / image.name, f"/usr/bin/{image.name}")
    for module in image.modules:
        root.add_program(built / module, f"/usr/libexec/charter/{module}")
    for utility in image.utilities:
        root.add_utility(Path("/bin", utility))
    for folder in image.folders:
        root.place(folder).mkdir()
    root.add_authorities()
    root.add_configuration()
    programs = {image.name, *image.modules}
    bill = bill_of_materials(image.name, programs, root.record_packages())
    root.place(f"/usr/share/doc/{image.name}/{FILE_NAME}").write_text(bill)
    root.place(f"/usr/share/doc/{image.name}/{NOTICES_NAME}").write_text(licence_notices(programs), "utf-8")
    shutil.copyfile(CHECKOUT / "LICENSE", root.place(f"/usr/share/doc/{image.name}/LICENSE"))


def without_traces_of_builder(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = USER_ID if f"/{entry.name}" == DATA_FOLDER else 0
    entry.uname = entry.gname = ""
    entry.mtime = 0
    return entry


def archive_of(folder: Path) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for path in sorted(folder.iterdir()):
            archive.add(path, path.name, filter=without_traces_of_builder)
    return content.getvalue()


def configuration_of(image: Image, layer: bytes) -> dict[str, object]:
    return {
        "os": "linux",
        "architecture": ARCHITECTURES.get(platform.machine(), platform.machine()),
        "config": {
            # By number, or a kubelet can't tell that it is not root.
            "User": f"{USER_ID}:{USER_ID}",
            "Env": ["PATH=/usr/bin:/bin", *image.variables],
            "Entrypoint": [f"/usr/bin/{image.name}"],
            "Cmd": image.arguments,
            "Labels": {"org.opencontainers.image.title": image.name, "org.opencontainers.image.licenses": "Apache-2.0"},
        },
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
        "history": [{"created_by": "make images"}],
    }


class Blob:
    def __init__(self, layout: Path, kind: str, content: bytes) -> None:
        digest = hashlib.sha256(content).hexdigest()
        self.path = f"blobs/sha256/{digest}"
        self.descriptor = {"mediaType": f"{MEDIA_TYPE}.{kind}", "digest": f"sha256:{digest}", "size": len(content)}
        (layout / self.path).write_bytes(content)


def write_layout(layout: Path, image: Image, files: bytes, level: int) -> None:
    (layout / "blobs/sha256").mkdir(parents=True)
    layer = Blob(layout, "layer.v1.tar+gzip", gzip.compress(files, level, mtime=0))
    configuration = Blob(layout, "config.v1+json", json.dumps(configuration_of(image, files)).encode())
    parts = {
        "schemaVersion": 2,
        "mediaType": f"{MEDIA_TYPE}.manifest.v1+json",
        "config": configuration.descriptor,
        "layers": [layer.descriptor],
    }
    manifest = Blob(layout, "manifest.v1+json", json.dumps(parts).encode())
    # A name without a host would mean a public registry.
    name = f"localhost/{image.name}:{VERSION}"
    names = {"org.opencontainers.image.ref.name": name, "io.containerd.image.name": name}
    documents = {
        "oci-layout": {"imageLayoutVersion": "1.0.0"},
        "index.json": {"schemaVersion": 2, "manifests": [manifest.descriptor | {"annotations": names}]},
        # for `docker load`
        "manifest.json": [{"Config": configuration.path, "RepoTags": [name], "Layers": [layer.path]}],
    }
    for file, document in documents.items():
        (layout / file).write_text(json.dumps(document))


def main(built: Path, folder: Path, level: int) -> None:
    if not shutil.which("dpkg-query"):
        sys.exit("the images take their C library from Debian or Ubuntu: on this system, use the Dockerfile")
    os.umask(0o022)
    for image in IMAGES:
        root = Root(folder / "roots" / image.name)
        if root.folder.exists():
            shutil.rmtree(root.folder)
        fill(root, image, built)
        target = folder / f"{image.name}-{VERSION}.tar"
        with tempfile.TemporaryDirectory() as layout:
            write_layout(Path(layout), image, archive_of(root.folder), level)
            target.write_bytes(archive_of(Path(layout)))
        shutil.copy(root.place(f"/usr/share/doc/{image.name}/{FILE_NAME}"), target.with_suffix(".cdx.json"))
        print(target)


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]) if len(sys.argv) == 4 else 9)
