"""The images and the cluster, which all tests share."""

import json
import os
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from cluster import API_PORT, Cluster
from kubelet import Image, Node
from network import Network
from support import CHECKOUT, PROGRAMS, VERSION, run, run_image_tool


@pytest.fixture(scope="session")
def images(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Image]:
    folder = tmp_path_factory.mktemp("images")
    run("python3", CHECKOUT / "packaging/charter/build_images.py", PROGRAMS, folder, "0")
    unpacked = {}
    for name in ("charter", "charter-kubernetes"):
        archive = folder / f"{name}-{VERSION}.tar"
        reference = f"localhost/{name}:{VERSION}"
        layout = tmp_path_factory.mktemp("layout")
        run("tar", "-xf", archive, "-C", layout)
        run("umoci", "raw", "unpack", "--image", f"{layout}:{reference}", folder / name)
        config = json.loads(run_image_tool("skopeo", "inspect", "--config", f"oci:{layout}"))["config"]
        unpacked[reference] = Image(archive, folder / name, config)
    return unpacked


@pytest.fixture(scope="session")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    cluster = Cluster(tmp_path_factory.mktemp("cluster"))
    yield cluster
    cluster.stop()


@pytest.fixture(scope="session")
def network() -> Network:
    ports = [urlsplit(os.environ[name]).port for name in ("CHARTER_DATABASE_URL", "CHARTER_NATS_URL")]
    return Network([API_PORT, *filter(None, ports)])


@pytest.fixture
def node(cluster: Cluster, network: Network, images: dict[str, Image], tmp_path: Path) -> Iterator[Node]:
    node = Node(cluster, network, images, tmp_path)
    yield node
    for pod in node.pods:
        pod.kill()
        print(f"--- {pod.name}\n{pod.log()[-3000:]}")
