"""Both charts as dependencies, without Helm, and with sidecars and external secrets."""

import json
from pathlib import Path

import yaml

from cluster import Cluster
from support import CONNECTOR_CHART, SERVER_CHART, VERSION, Json, only, render, run, values_in_manual

SIDECAR: Json = yaml.safe_load("""
    initContainers: [{name: proxy, image: proxy, restartPolicy: Always}]
    volumes: [{name: vault, csi: {driver: secrets}}, {name: backups, persistentVolumeClaim: {claimName: backups}}]
    volumeMounts: [{name: vault, mountPath: /vault}, {name: backups, mountPath: /backups}]""")
SERVERS: Json = SIDECAR | yaml.safe_load("""
    replicas: 2
    tls: {secret: tls}
    settings: {backups: /backups, wrapping_key_file: /vault/wrapping.key}
    env:
      - {name: PASSWORD, valueFrom: {secretKeyRef: {name: database, key: password}}}
      - {name: CHARTER_DATABASE_URL, value: "postgres://charter:$(PASSWORD)@127.0.0.1/charter"}""")
CONNECTORS: Json = SIDECAR | values_in_manual("connector.yaml")


def test_every_pod_of_both_dependencies_gets_the_sidecar_and_its_secrets(tmp_path: Path) -> None:
    run("helm", "package", SERVER_CHART, CONNECTOR_CHART, "--destination", tmp_path / "charts")
    values = {"charter": SERVERS | {"enabled": True}, "charter-kubernetes": CONNECTORS | {"enabled": True}}
    dependencies = [{"name": name, "version": VERSION, "condition": f"{name}.enabled"} for name in values]
    umbrella = {"apiVersion": "v2", "name": "platform", "version": "1.0.0", "dependencies": dependencies}
    (tmp_path / "Chart.yaml").write_text(json.dumps(umbrella))

    objects = render(tmp_path, values)

    for kind in ("StatefulSet", "Job", "Deployment"):
        pod = only(kind, objects)["spec"]["template"]["spec"]
        [container] = pod["containers"]
        volumes = {volume["name"] for volume in pod["volumes"]}
        assert pod["initContainers"] == SIDECAR["initContainers"]
        assert "vault" in volumes and ("backups" in volumes) == (kind != "Job")
        assert {mount["name"] for mount in container["volumeMounts"]} - {"data"} == volumes
        assert kind == "Deployment" or container["env"][-2:] == SERVERS["env"]


def test_argo_can_run_the_migration_after_its_secret() -> None:
    job = only("Job", render(SERVER_CHART, SERVERS | values_in_manual("argo.yaml")))
    assert job["metadata"]["annotations"]["argocd.argoproj.io/hook"] == "Sync"


def test_kubectl_applies_an_upgrade_with_a_migration_of_its_own(cluster: Cluster) -> None:
    cluster.create("Namespace", {"name": "plain"})
    for tag in ("old", "new"):
        objects = render(SERVER_CHART, SERVERS | {"image": {"tag": tag}}, namespace="plain")
        cluster.kubectl("apply", "--filename=-", stdin="\n".join(map(json.dumps, objects)))
    assert len(cluster.get("plain", "jobs")["items"]) == 2
