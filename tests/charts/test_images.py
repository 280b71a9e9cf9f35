"""The images, the Dockerfile and the bills of materials, as other tools read them."""

import json
import shutil
from pathlib import Path

import pytest
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator

from kubelet import Image
from support import CHECKOUT, VERSION, run, run_image_tool

NAMES = ["charter", "charter-kubernetes"]


def build_small_images(folder: Path) -> Path:
    """With `true` in place of each program, which spares copying hundreds of megabytes."""
    for name in [*NAMES, "charter-module-acl", "charter-module-minetest"]:
        shutil.copy("/bin/true", folder / name)
    run("python3", CHECKOUT / "packaging/charter/build_images.py", folder, folder / "images", "1")
    return folder / "images"


@pytest.fixture(scope="module")
def small_images(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return build_small_images(tmp_path_factory.mktemp("small"))


def files_of(layout: Path) -> list[str]:
    root = layout.with_suffix(".root")
    run("umoci", "raw", "unpack", "--image", f"{layout}:latest", root)
    details = run("find", root, "-mindepth", "1", "-printf", r"%P %M %U:%G\n", "-type", "f", "-printf", r"%P %s\n")
    return sorted(details.splitlines())


def test_same_programs_give_the_same_bytes(small_images: Path, tmp_path: Path) -> None:
    run("diff", "--recursive", small_images, build_small_images(tmp_path))


@pytest.mark.parametrize("name", NAMES)
def test_last_stages_of_the_dockerfile_give_the_same_image(name: str, small_images: Path, tmp_path: Path) -> None:
    # The first stage needs a registry. This is what it leaves.
    stage = tmp_path / "stage"
    shutil.copytree(small_images / "roots", stage / "roots")
    (stage / "roots/charter/var/lib/charter").rename(stage / "roots/data")
    _, last_stages = (CHECKOUT / "Dockerfile").read_text().split("FROM scratch", 1)
    (stage / "Dockerfile").write_text(f"FROM scratch AS build\nCOPY roots /roots\nFROM scratch{last_stages}")
    policy = tmp_path / "policy.json"
    policy.write_text('{"default": [{"type": "insecureAcceptAnything"}]}')
    run_image_tool(
        *["buildah", f"--root={tmp_path}/storage", f"--runroot={tmp_path}/run", "--storage-driver=vfs", "build"],
        *["--pull-never", "--isolation=chroot", "--identity-label=false", f"--signature-policy={policy}"],
        *[f"--target={name}", f"--tag=oci:{tmp_path}/theirs:latest", str(stage)],
    )
    archive = small_images / f"{name}-{VERSION}.tar"
    run_image_tool("skopeo", "--policy", policy, "copy", f"oci-archive:{archive}", f"oci:{tmp_path}/ours:latest")
    assert files_of(tmp_path / "theirs") == files_of(tmp_path / "ours")
    theirs = json.loads(run_image_tool("skopeo", "inspect", "--config", f"oci:{tmp_path}/theirs"))
    ours = json.loads(run_image_tool("skopeo", "inspect", "--config", f"docker-archive:{archive}"))
    assert theirs["config"] == ours["config"]


@pytest.mark.parametrize("name", NAMES)
def test_bill_of_materials_is_valid_and_lists_what_is_shipped(name: str, images: dict[str, Image]) -> None:
    image = images[f"localhost/{name}:{VERSION}"]
    text = (image.root / f"usr/share/doc/{name}/sbom.cdx.json").read_text()
    assert text == image.archive.with_suffix(".cdx.json").read_text()
    assert JsonStrictValidator(SchemaVersion.V1_5).validate_str(text) is None
    components = json.loads(text)["components"]
    listed = {component["name"] for component in components}
    assert listed >= {"libc6", "ca-certificates", "rust-std"}
    assert listed.isdisjoint({"proptest", "serde_derive", "windows-sys", "wasmtime", "vite"})
    assert ("react" in listed) == (name == "charter")
    assert json.loads(text)["serialNumber"].startswith("urn:uuid:")
    notices = (image.root / f"usr/share/doc/{name}/THIRD-PARTY-NOTICES").read_text()
    for crate in (component for component in components if "hashes" in component):
        assert f"\n{crate['name']} {crate['version']} (" in notices
    assert ("## react - " in notices) == (name == "charter")

    # The messages of panics name the folders of the crates that a program really has.
    folder_of_crate = r"/registry/src/[^/]+/\K[\w.+-]+(?=/)"
    linked = run("grep", "-aoP", folder_of_crate, image.root / "usr/bin" / name, variables={"LC_ALL": "C"})
    assert set(linked.split()) <= {f"{component['name']}-{component['version']}" for component in components}


def test_trivy_recognises_the_system_and_its_packages(small_images: Path, tmp_path: Path) -> None:
    # A list of components needs no database of advisories.
    offline = ["--format=cyclonedx", "--offline-scan", "--skip-version-check", "--disable-telemetry", "--quiet"]
    archive = small_images / f"charter-{VERSION}.tar"
    found = json.loads(run("trivy", "image", *offline, f"--cache-dir={tmp_path}", f"--input={archive}"))["components"]
    assert [item["name"] for item in found if item["type"] == "operating-system"] in (["debian"], ["ubuntu"])
    assert "libc6" in {item["name"] for item in found}
