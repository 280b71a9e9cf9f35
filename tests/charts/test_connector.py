"""The connector's chart on a real API server, with the values of the manual, and its pods from the image."""

import json
import os
import re
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from cluster import Cluster
from installation import Installation
from kubelet import Node, Pod
from support import (
    CONNECTOR_CHART,
    PROGRAMS,
    CommandFailed,
    Json,
    eventually,
    objects_in,
    only,
    render,
    run,
    values_in_manual,
)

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
    cluster.helm("uninstall", "charter-kubernetes", "--namespace", NAMESPACE, "--ignore-not-found", "--no-hooks")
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
        installation.charter(server, f"request eligibility give alice --max 1h --self-service --role {offer}")
    eventually(lambda: run(*check.split(), variables=administrator))
    alice = administrator | cluster.variables_of("alice") | {"CHARTER_CONFIG": f"{node.folder}/alice.toml"}
    link = installation.charter(server, "user reset-link alice")
    answers = f"{link}\n{alice['CHARTER_PASSWORD']}\n"
    run("charter", "account", "reset-password", "--stdin", stdin=answers, variables=alice)
    run("charter", "login", "alice", variables=alice)
    run(PROGRAMS / "kubectl-escalate", *ESCALATE, variables=alice)

    monitored = {"monitoring": {"podMonitor": {"enabled": True}}, "networkPolicy": {"from": [{"podSelector": {}}]}}
    monitor = only("PodMonitor", render(CONNECTOR_CHART, values | monitored))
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
    assert "can't escalate yet" in helm(cluster, "install", STANDALONE)
    helm(cluster, "upgrade", STANDALONE)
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
    assert not alice_may(cluster, "bind", "clusterroles/edit")
    helm(cluster, "upgrade", STANDALONE)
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
        for nth in (0, 1):
            assert binding["ADDED"][nth] > max(policy["ADDED"][nth], enforcement["ADDED"][nth])
            assert role["DELETED"][nth] < min(policy["DELETED"][nth], enforcement["DELETED"][nth])


def test_uninstalling_ends_the_bindings_that_no_job_would_end(node: Node) -> None:
    cluster = node.cluster
    helm(cluster, "install", STANDALONE)
    helm(cluster, "upgrade", STANDALONE)
    alice = cluster.variables_of("alice")
    eventually(lambda: run(PROGRAMS / "kubectl-escalate", *ESCALATE, variables=alice))
    run(PROGRAMS / "kubectl-escalate", "--to=view", "--duration=10m", "--reason=a node hangs", variables=alice)
    assert alice_may(cluster, "list", "pods")

    with ThreadPoolExecutor() as background:
        uninstalled = background.submit(cluster.helm, "uninstall", "charter-kubernetes", "--namespace", NAMESPACE)
        [manifest] = cluster.pods(NAMESPACE, "app.kubernetes.io/name=charter-kubernetes-end-all", 1)
        hook = Pod(node, manifest)
        assert hook.exit_code() == 0, hook.log()
        hook.report({"phase": "Succeeded"})
        uninstalled.result()

    assert not alice_may(cluster, "list", "pods")
    assert not cluster.get("payments", "jobs")["items"]


# The kinds of this chart, as Argo CD sorts them within a wave. It applies no Lease, and unknown kinds come last.
ARGO_KINDS = ["Namespace", "NetworkPolicy", "PodDisruptionBudget", "ServiceAccount", "ConfigMap", "ClusterRole"]
ARGO_KINDS += ["ClusterRoleBinding", "Role", "RoleBinding", "Deployment"]


def in_order_of(tool: str, objects: list[Json], folder: Path) -> list[Json]:
    def place_in_argo(item: Json) -> tuple[int, int, str]:
        wave = int(item["metadata"].get("annotations", {}).get("argocd.argoproj.io/sync-wave", 0))
        return wave, [*ARGO_KINDS, item["kind"]].index(item["kind"]), item["metadata"]["name"]

    if tool == "argo":
        return sorted((item for item in objects if item["kind"] != "Lease"), key=place_in_argo)
    if tool == "kustomize":
        (folder / "all.yaml").write_text("\n---\n".join(map(json.dumps, objects)))
        (folder / "kustomization.yaml").write_text("resources: [all.yaml]")
        return objects_in(run("kubectl", "kustomize", folder))
    return objects


@pytest.mark.parametrize("tool", ["helm", "kustomize", "argo"])
def test_no_object_in_any_order_lets_a_user_bind_for_good(cluster: Cluster, tool: str, tmp_path: Path) -> None:
    permanent = ["mine", "--clusterrole=view", "--user=alice", "--namespace=payments", "--dry-run=server"]
    first_step = in_order_of(tool, render(CONNECTOR_CHART, STANDALONE), tmp_path)
    second_step = in_order_of(tool, render(CONNECTOR_CHART, STANDALONE | {"policiesApplied": True}), tmp_path)
    try:
        for step in (first_step, [item for item in second_step if item not in first_step]):
            assert not alice_may(cluster, "bind", "clusterroles/view")
            for item in step:
                cluster.kubectl("apply", "--validate=false", "--filename=-", stdin=json.dumps(item), user="bob")
                for kind in ("clusterrolebinding", "rolebinding"):
                    with pytest.raises(CommandFailed, match="forbidden"):
                        cluster.kubectl("create", kind, *permanent, user="alice")
            # The API server takes about a second to enforce a new policy, and an operator longer for the second step.
            time.sleep(3)
        assert alice_may(cluster, "bind", "clusterroles/view")
    finally:
        cluster.kubectl("delete", "--ignore-not-found", "--filename=-", stdin="\n".join(map(json.dumps, first_step)))
