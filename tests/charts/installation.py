"""A release of the server's chart, and its administrator."""

import re
import shlex
from concurrent.futures import ThreadPoolExecutor

from kubelet import Node, Pod
from network import SUBNET
from support import PROGRAMS, SERVER_CHART, CommandFailed, Json, eventually, run

PASSWORD = "correct horse battery staple"


class Installation:
    def __init__(self, node: Node, namespace: str) -> None:
        self.node = node
        self.cluster = node.cluster
        self.namespace = namespace
        self.cluster.create_restricted_namespace(namespace)

    def create_certificate(self) -> None:
        """It is also for the addresses of pods, by which the tests reach them."""
        names = [f"DNS:charter.{self.namespace}.svc", *(f"IP:{SUBNET}.{host}" for host in range(2, 100))]
        key = self.node.folder / "tls.key"
        certificate = run(
            *["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"],
            *["-CA", str(self.cluster.authority), "-CAkey", str(self.cluster.authority.with_suffix(".key"))],
            *["-addext", "basicConstraints=CA:FALSE", "-addext", f"subjectAltName={','.join(names)}"],
            *["-subj", "/CN=charter", "-keyout", str(key)],
        )
        self.cluster.create_secret(self.namespace, "charter-tls", {"tls.crt": certificate, "tls.key": key.read_text()})

    def helm(self, verb: str, values: Json) -> str:
        return self.cluster.helm(verb, "charter", SERVER_CHART, "--namespace", self.namespace, values=values)

    def helm_with_migration(self, verb: str, values: Json) -> None:
        with ThreadPoolExecutor() as background:
            helm = background.submit(self.helm, verb, values)
            [manifest] = self.cluster.pods(self.namespace, "app.kubernetes.io/component=migration", 1)
            migration = Pod(self.node, manifest)
            assert migration.exit_code() == 0, migration.log()
            migration.report({"phase": "Succeeded"})
            helm.result()

    def start(self, count: int) -> list[Pod]:
        selector = self.cluster.get(self.namespace, "service", "charter")["spec"]["selector"]
        manifests = self.cluster.pods(self.namespace, ",".join(map("=".join, selector.items())), count)
        pods = [Pod(self.node, manifest) for manifest in manifests]
        self.node.network.names[f"charter.{self.namespace}.svc.cluster.local"] = pods[0].address
        return [pod.wait_until_ready() for pod in pods]

    def variables_for(self, pod: Pod) -> dict[str, str]:
        scheme = pod.container["readinessProbe"]["httpGet"]["scheme"].lower()
        return {
            "CHARTER_SERVER": f"{scheme}://{pod.address}:7400",
            "CHARTER_CONFIG": f"{pod.folder}/contexts.toml",
            "CHARTER_PASSWORD": PASSWORD,
            "SSL_CERT_FILE": str(self.cluster.authority),
        }

    def charter(self, pod: Pod, command: str) -> str:
        return run(PROGRAMS / "charter", "--quiet", *shlex.split(command), variables=self.variables_for(pod))

    def accepts_code_of(self, pod: Pod) -> bool:
        [code] = eventually(lambda: re.findall(r"setup code: +(\S+)", pod.log()))
        try:
            self.charter(pod, f"setup --username ada --code {code}")
        except CommandFailed as refusal:
            assert "the one that started last" in str(refusal)
            return False
        return True

    def answers_checks(self, pod: Pod) -> bool:
        self.charter(pod, "login ada")
        return self.charter(pod, "check ada core.user.read") == "yes"
