"""A real control plane, whose controllers create the pods of the charts."""

import base64
import json
import subprocess
from pathlib import Path

from support import CHECKOUT, Json, eventually, run

API_PORT = 6443


class Cluster:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.authority = folder / "ca.crt"
        script = [str(CHECKOUT / "tests/tools/kube-up.sh"), str(folder), str(API_PORT)]
        self.control_plane = subprocess.Popen(script, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.control_plane.stdout and self.control_plane.stdout.readline() == b"ready\n"
        options = [
            "--kubeconfig=controllers.kubeconfig",
            "--controllers=statefulset,deployment,replicaset,root-ca-cert-publisher",
            "--use-service-account-credentials",
            "--root-ca-file=ca.crt",
            "--leader-elect=false",
            "--secure-port=0",
        ]
        with (folder / "workloads.log").open("w") as log:
            self.controllers = subprocess.Popen(["kube-controller-manager", *options], cwd=folder, stderr=log)
        self.kubectl("create", "clusterrolebinding", "installer", "--clusterrole=cluster-admin", "--user=bob")

    def stop(self) -> None:
        self.controllers.kill()
        self.controllers.wait()
        self.control_plane.communicate()

    def variables_of(self, user: str) -> dict[str, str]:
        return {"KUBECONFIG": f"{self.folder}/{user}.kubeconfig", "HOME": str(self.folder)}

    def kubectl(self, *arguments: str, user: str = "admin", stdin: str = "") -> str:
        return run("kubectl", *arguments, stdin=stdin, variables=self.variables_of(user))

    def helm(self, *arguments: str | Path, values: Json | None = None) -> str:
        """As in a managed cluster, the installer is not in system:masters, which the policies exempt."""
        options = [] if values is None else ["--values=-", "--timeout=90s"]
        return run("helm", *arguments, *options, stdin=json.dumps(values), variables=self.variables_of("bob"))

    def get(self, namespace: str, *what: str) -> Json:
        return dict(json.loads(self.kubectl("get", "--namespace", namespace, "--output=json", *what)))

    def pods(self, namespace: str, selector: str, count: int) -> list[Json]:
        def all_pods() -> list[Json]:
            pods = self.get(namespace, "pods", "--selector", selector)["items"]
            return pods if len(pods) == count else []

        return eventually(all_pods)

    def create(self, kind: str, metadata: Json, **members: object) -> None:
        manifest = {"apiVersion": "v1", "kind": kind, "metadata": metadata} | members
        self.kubectl("create", "--validate=false", "--filename=-", stdin=json.dumps(manifest))

    def create_restricted_namespace(self, name: str) -> None:
        self.create("Namespace", {"name": name, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}})

    def create_secret(self, namespace: str, name: str, data: dict[str, str]) -> None:
        self.create("Secret", {"namespace": namespace, "name": name}, stringData=data)

    def secret(self, namespace: str, name: str) -> dict[str, str]:
        data = self.get(namespace, "secret", name)["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}
