"""Does with a pod what Kubernetes documents of a kubelet, as far as the charts use it.

The program is process 1 in the unpacked image, with the pod's user, variables, volumes and network. There is no seccomp
profile, no limit of resources and no network policy.
"""

import http.client
import json
import os
import re
import shlex
import shutil
import signal
import ssl
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

from cluster import API_PORT, Cluster
from network import NAME_SERVER, Network
from support import Json, eventually, run


@dataclass
class Image:
    archive: Path
    root: Path
    config: Json


@dataclass
class Node:
    cluster: Cluster
    network: Network
    images: dict[str, Image]
    folder: Path
    pods: list["Pod"] = field(default_factory=list)


def give_to_group(volume: Path, group: int, bits: int) -> None:
    """Applies `fsGroup`. Some drivers of volumes do that at every start, whatever `fsGroupChangePolicy` says."""
    for path in [volume, *volume.rglob("*")]:
        os.chown(path, -1, group)
        path.chmod(path.stat().st_mode | bits | (0o2110 if path.is_dir() else 0))


def project(folder: Path, files: dict[str, str], mode: int) -> None:
    (folder / "..data").mkdir()
    for name, content in files.items():
        (folder / name).symlink_to(f"..data/{name}")
        (folder / name).write_text(content)
        (folder / name).chmod(mode)


class Pod:
    def __init__(self, node: Node, manifest: Json) -> None:
        self.node = node
        self.cluster = node.cluster
        self.name: str = manifest["metadata"]["name"]
        self.namespace: str = manifest["metadata"]["namespace"]
        self.uid: str = manifest["metadata"]["uid"]
        self.spec: Json = manifest["spec"]
        [self.container] = self.spec["containers"]
        self.image = node.images[self.container["image"]]
        self.address = node.network.add_pod()
        self.folder: Path = node.folder / self.uid
        self.folder.mkdir()
        self.root = self.folder / "root"
        self.mount_root()
        self.variables = self.resolve_variables()
        command = self.container.get("command", self.image.config["Entrypoint"]) + self.container.get("args", [])
        own_processes = ["unshare", "--pid", "--fork", f"--mount-proc={self.root}/proc"]
        with (self.folder / "log").open("w") as log:
            self.process = subprocess.Popen(
                [*own_processes, *self.confined(command)], stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        node.pods.append(self)

    def confined(self, command: list[str]) -> list[str]:
        security = self.spec["securityContext"]
        user = f"{security['runAsUser']}:{security['runAsGroup']}"
        assert user == self.image.config["User"]
        return [
            *["nsenter", f"--net=/run/netns/{self.address}"],
            *["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', self.name],
            *["setpriv", "--no-new-privs"],
            *["env", "-i", *(f"{name}={value}" for name, value in self.variables.items())],
            *[str(shutil.which("chroot")), f"--userspec={user}", f"--groups={security['fsGroup']}", str(self.root)],
            *command,
        ]

    def resolve_variables(self) -> dict[str, str]:
        assert not self.spec["enableServiceLinks"]
        variables: dict[str, str] = dict(entry.split("=", 1) for entry in self.image.config["Env"])
        variables |= {"HOME": "/tmp", "HOSTNAME": self.name}
        variables |= {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(API_PORT)}
        for entry in self.container.get("env", []):
            match entry:
                case {"value": text}:
                    value = re.sub(r"\$\((\w+)\)", lambda reference: variables[reference[1]], text)
                case {"valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}:
                    value = self.cluster.secret(self.namespace, secret)[key]
                case {"valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}:
                    value = self.address
                case _:
                    raise NotImplementedError(entry)
            variables[entry["name"]] = value
        return variables

    def prepare_volume(self, volume: Json) -> Path:
        claim = volume.get("persistentVolumeClaim")
        folder: Path = self.node.folder / self.namespace / claim["claimName"] if claim else self.folder / volume["name"]
        folder.mkdir(parents=True, exist_ok=True)
        match volume:
            case {"secret": {"secretName": name, "defaultMode": mode}}:
                project(folder, self.cluster.secret(self.namespace, name), mode)
            case {"configMap": {"name": name, "defaultMode": mode}}:
                project(folder, self.cluster.get(self.namespace, "configmap", name)["data"], mode)
            case {"projected": _}:
                project(folder, self.service_account_files(), 0o600)
        is_writable = claim or "emptyDir" in volume
        give_to_group(folder, self.spec["securityContext"]["fsGroup"], 0o660 if is_writable else 0o440)
        return folder

    def service_account_files(self) -> dict[str, str]:
        for_pod = ["--namespace", self.namespace, "--bound-object-kind=Pod", "--bound-object-name", self.name]
        token = self.cluster.kubectl("create", "token", self.spec["serviceAccountName"], *for_pod)
        return {"token": token, "namespace": self.namespace, "ca.crt": self.cluster.authority.read_text()}

    def mount_root(self) -> None:
        run("cp", "--archive", "--link", self.image.root, self.root)
        run("mount", "--bind", self.root, self.root)
        search = f"{self.namespace}.svc.cluster.local svc.cluster.local cluster.local"
        (self.root / "etc/resolv.conf").write_text(f"nameserver {NAME_SERVER}\nsearch {search}\noptions ndots:5\n")
        (self.root / "proc").mkdir()
        (self.root / "dev").mkdir()
        for device in ("dev/null", "dev/urandom"):
            (self.root / device).touch()
            run("mount", "--bind", f"/{device}", self.root / device)
        volumes = {volume["name"]: self.prepare_volume(volume) for volume in self.spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            target = self.root / mount["mountPath"].lstrip("/")
            target.mkdir(parents=True, exist_ok=True)
            run("mount", "--bind", "-o", "ro" if mount.get("readOnly") else "rw", volumes[mount["name"]], target)
        assert self.container["securityContext"]["readOnlyRootFilesystem"]
        run("mount", "-o", "remount,bind,ro", self.root)

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def exec(self, command: str, stdin: str = "") -> str:
        return run(*self.confined(shlex.split(command)), stdin=stdin)

    def request(self, endpoint: Json, headers: dict[str, str] | None = None) -> http.client.HTTPResponse:
        """Asks what a probe or a monitor names."""
        [port] = [port["containerPort"] for port in self.container["ports"] if port["name"] == endpoint["port"]]
        connection = http.client.HTTPConnection(self.address, port, timeout=30)
        if endpoint.get("scheme", "").lower() == "https":
            context = ssl.create_default_context(cafile=self.cluster.authority)
            context.check_hostname = False
            connection = http.client.HTTPSConnection(self.address, port, timeout=30, context=context)
        connection.request("GET", endpoint["path"], headers=headers or {})
        return connection.getresponse()

    def passes(self, probe: str) -> bool:
        assert self.process.poll() is None, self.log()
        try:
            return probe not in self.container or self.request(self.container[probe]["httpGet"]).status == 200
        except OSError:
            return False

    def report(self, status: Json) -> None:
        patch = json.dumps({"status": status})
        self.cluster.kubectl("patch", "pod", self.name, "-n", self.namespace, "--subresource=status", "--patch", patch)

    def wait_until_ready(self) -> "Pod":
        eventually(lambda: all(map(self.passes, ["startupProbe", "livenessProbe", "readinessProbe"])))
        self.report({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]})
        return self

    def send(self, number: signal.Signals) -> None:
        for child in Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split():
            os.kill(int(child), number)

    def exit_code(self) -> int:
        return self.process.wait(self.spec["terminationGracePeriodSeconds"])

    def stop(self) -> None:
        self.send(signal.SIGTERM)
        assert self.exit_code() == 0

    def kill(self) -> None:
        if self.process.poll() is None:
            self.send(signal.SIGKILL)
            self.process.wait()

    def successor(self) -> "Pod":
        """Starts the pod with which a StatefulSet replaces this one."""
        eventually(lambda: self.cluster.get(self.namespace, "pod", self.name)["metadata"]["uid"] != self.uid)
        return Pod(self.node, self.cluster.get(self.namespace, "pod", self.name)).wait_until_ready()
