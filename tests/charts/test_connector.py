"""The connector's chart on a real API server, with the values of the manual, and its pods from the image."""

import json
import os
import re
from collections.abc import Iterator

import pytest

from cluster import Cluster
from installation import Installation
from kubelet import Node, Pod
from support import CONNECTOR_CHART, PROGRAMS, CommandFailed, Json, eventually, only, render, run, values_in_manual

NAMESPACE = "kube-escalate"
DIRECT = {"users": ["alice"], "cluster_roles": ["view"], "namespaces": {"payments": ["edit"]}}
STANDALONE: Json = {"settings": {"cluster": "prod", "standalone": True, "direct": DIRECT}}
ESCALATE = ["--to=edit", "--namespace=payments", "--duration=10m", "--reason=the queue is stuck"]


@pytest.fixture(scope="module", autouse=True)
def namespaces(cluster: Cluster) -> None:
    cluster.create_restricted_namespace(NAMESPACE)
    cluster.create_restricted_namespace("payments")


@pytest.fixture(autouse=True)
def without_earlier_release(cluster: Cluster) -> Iterator[None]:
    eventually(lambda: not cluster.kubectl("get", "namespace", "kube-escalate-roles", "--ignore-not-found"))
    yield
    uninstall(cluster)


def uninstall(cluster: Cluster) -> None:
    cluster.helm("uninstall", "charter-kubernetes", "--namespace", NAMESPACE, "--ignore-not-found")
    eventually(lambda: not cluster.get(NAMESPACE, "pods")["items"])


def helm(cluster: Cluster, verb: str, values: Json) -> str:
    return cluster.helm(
        verb, "charter-kubernetes", CONNECTOR_CHART, "-n", NAMESPACE, "--create-namespace", values=values
    )


def start_connectors(node: Node) -> list[Pod]:
    manifests = node.cluster.pods(NAMESPACE, "app.kubernetes.io/name=charter-kubernetes", 2)
    return [Pod(node, manifest).wait_until_ready() for manifest in manifests]


def alice_may(cluster: Cluster, verb: str, resource: str) -> bool:
    try:
        return cluster.kubectl("auth", "can-i", verb, resource, "--namespace=payments", user="alice") == "yes"
    except CommandFailed as refusal:
        assert str(refusal).startswith("no")
        return False


def assert_revoking_leaves_nothing(cluster: Cluster, alice: dict[str, str]) -> None:
    assert alice_may(cluster, "create", "configmaps")
    run(PROGRAMS / "kubectl-escalate", "revoke", variables=alice)
    eventually(lambda: not alice_may(cluster, "create", "configmaps"))
    eventually(lambda: not cluster.get("payments", "jobs")["items"])


def test_connectors_mirror_an_escalation_and_one_takes_over(node: Node) -> None:
    cluster = node.cluster
    installation = Installation(node, "charter")
    installation.create_certificate()
    installation.helm("install", values_in_manual("one-server.yaml"))
    [server] = installation.start(1)
    assert installation.accepts_code_of(server)

    values = values_in_manual("connector.yaml")
    authority = {"ca.crt": cluster.authority.read_text()}
    cluster.create("ConfigMap", {"namespace": NAMESPACE, "name": "charter-authority"}, data=authority)
    notes = helm(cluster, "install", values)
    *commands, check = re.findall(r"(?m)^  (.*)", notes)
    administrator = installation.variables_for(server) | cluster.variables_of("bob")
    administrator["PATH"] = f"{PROGRAMS}:{os.environ['PATH']}"
    run("bash", "-euo", "pipefail", "-c", "\n".join(commands), variables=administrator)
    connectors = start_connectors(node)

    installation.charter(server, "user create alice")
    for offer in ("kubernetes-edit --on namespace:prod/payments", "kubernetes-cluster-admin --on cluster:prod"):
        installation.charter(server, f"eligibility give alice --max 1h --role {offer}")
    eventually(lambda: run(*check.split(), variables=administrator))
    alice = administrator | cluster.variables_of("alice") | {"CHARTER_CONFIG": f"{node.folder}/alice.toml"}
    link = installation.charter(server, "user reset-link alice")
    run("charter", "reset-password", "--stdin", stdin=f"{link}\n{alice['CHARTER_PASSWORD']}\n", variables=alice)
    run("charter", "login", "alice", variables=alice)
    run(PROGRAMS / "kubectl-escalate", *ESCALATE, variables=alice)

    monitor = only("PodMonitor", render(CONNECTOR_CHART, values | {"monitoring": {"podMonitor": {"enabled": True}}}))
    [endpoint] = monitor["spec"]["podMetricsEndpoints"]
    assert endpoint["honorLabels"]
    metrics = {pod: pod.request(endpoint).read().decode() for pod in connectors}
    [leader] = [pod for pod in connectors if "\ncharter_kubernetes_leader 1" in metrics[pod]]
    for name in re.findall(r"charter_kubernetes_\w+", (CONNECTOR_CHART / "alerts.yaml").read_text()):
        assert f"\n{name}" in metrics[leader]

    leader.stop()
    assert_revoking_leaves_nothing(cluster, alice)


def test_connectors_run_without_charter_and_an_upgrade_keeps_their_state(node: Node) -> None:
    def state() -> list[Json]:
        status = cluster.get(NAMESPACE, "configmap", "charter-kubernetes-status")
        return [status.get("data", {}), cluster.get(NAMESPACE, "lease", "charter-kubernetes")["spec"]]

    cluster = node.cluster
    helm(cluster, "install", STANDALONE)
    connectors = start_connectors(node)
    eventually(lambda: all(state()))
    run(PROGRAMS / "kubectl-escalate", *ESCALATE, variables=cluster.variables_of("alice"))
    assert_revoking_leaves_nothing(cluster, cluster.variables_of("alice"))

    # They would write again what an upgrade wipes.
    for pod in connectors:
        pod.kill()
    before = state()
    helm(cluster, "upgrade", {"settings": STANDALONE["settings"] | {"max_duration": "1h"}})
    assert state() == before
    uninstall(cluster)
    assert cluster.get("kube-escalate-records", "rolebindings", "--selector=charter/record")["items"]


def changes_of_direct(cluster: Cluster, resource: str, since: str) -> dict[str, list[int]]:
    """Returns when the object was added and deleted. All kinds share one etcd, so their versions can be compared."""
    query = f"watch=1&timeoutSeconds=1&resourceVersion={since}&fieldSelector=metadata.name=charter-kubernetes-direct"
    versions: dict[str, list[int]] = {}
    for event in map(json.loads, cluster.kubectl("get", "--raw", f"/apis/{resource}?{query}").splitlines()):
        versions.setdefault(event["type"], []).append(int(event["object"]["metadata"]["resourceVersion"]))
    return versions


def test_users_get_bind_after_the_policy_and_lose_it_before(cluster: Cluster) -> None:
    since = json.loads(cluster.kubectl("get", "--raw", "/api/v1/namespaces"))["metadata"]["resourceVersion"]
    helm(cluster, "install", STANDALONE)
    assert alice_may(cluster, "bind", "clusterroles/edit")
    helm(cluster, "upgrade", values_in_manual("connector.yaml"))
    assert not alice_may(cluster, "bind", "clusterroles/edit")
    helm(cluster, "upgrade", STANDALONE)
    uninstall(cluster)

    policy = changes_of_direct(cluster, "admissionregistration.k8s.io/v1/validatingadmissionpolicies", since)
    enforcement = changes_of_direct(cluster, "admissionregistration.k8s.io/v1/validatingadmissionpolicybindings", since)
    for place in ("cluster", "namespaces/payments/"):
        role = changes_of_direct(cluster, f"rbac.authorization.k8s.io/v1/{place}roles", since)
        binding = changes_of_direct(cluster, f"rbac.authorization.k8s.io/v1/{place}rolebindings", since)
        for time in (0, 1):
            assert binding["ADDED"][time] > max(policy["ADDED"][time], enforcement["ADDED"][time])
            assert role["DELETED"][time] < min(policy["DELETED"][time], enforcement["DELETED"][time])
