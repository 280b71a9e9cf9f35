"""The server's chart on a real API server, with the values of the manual, and its pods from the image."""

import json
import os
import signal
import socket
import subprocess
from urllib.parse import urlsplit

import pytest

from cluster import Cluster
from installation import PASSWORD, Installation
from kubelet import Node, Pod
from support import CHECKOUT, SERVER_CHART, CommandFailed, eventually, only, render, values_in_manual

MODULE = "/usr/libexec/charter/charter-module-minetest"


def test_namespaces_of_these_tests_refuse_an_unrestricted_pod(cluster: Cluster) -> None:
    cluster.create_restricted_namespace("unrestricted")
    eventually(lambda: cluster.get("unrestricted", "serviceaccount", "default"))
    with pytest.raises(CommandFailed, match='violates PodSecurity "restricted'):
        cluster.kubectl("run", "plain", "--image=none", "--namespace=unrestricted")


def test_server_on_sqlite_drains_and_keeps_its_data_through_maintenance(node: Node) -> None:
    installation = Installation(node, "sqlite")
    installation.create_certificate()
    values = values_in_manual("one-server.yaml")
    assert "setup code" in installation.helm("install", values)
    [server] = installation.start(1)
    assert installation.accepts_code_of(server)
    assert installation.answers_checks(server)
    backup = node.folder / "copy.backup"
    cat = server.confined(["cat", installation.charter(server, "system backup -o name")])
    backup.write_bytes(subprocess.run(cat, check=True, capture_output=True).stdout)
    installation.charter(server, f"system backup verify {backup}")

    server.send(signal.SIGTERM)
    eventually(lambda: not server.passes("readinessProbe"))
    assert server.passes("livenessProbe")
    installation.helm("upgrade", values | {"maintenance": True})
    assert server.exit_code() == 0

    idle = server.successor()
    idle.exec("charter system recover-admin --username grace --password-stdin", stdin=PASSWORD)
    idle.kill()
    installation.helm("upgrade", values)
    server = idle.successor()
    assert installation.answers_checks(server)
    assert installation.charter(server, "check grace core.user.read") == "yes"

    node.cluster.helm("uninstall", "charter", "--namespace=sqlite")
    claim = node.cluster.get("sqlite", "pvc", "data-charter-0")
    assert claim["metadata"].keys().isdisjoint({"ownerReferences", "deletionTimestamp"})


def test_replicas_on_postgresql_and_nats_answer_through_an_upgrade(node: Node) -> None:
    installation = Installation(node, "replicas")
    for secret, variable in {"database": "DATABASE", "owner": "MIGRATION", "nats": "NATS"}.items():
        node.cluster.create_secret("replicas", f"charter-{secret}", {"url": os.environ[f"CHARTER_{variable}_URL"]})
    values = values_in_manual("several-servers.yaml")
    node.cluster.create_secret("replicas", values["filesSecret"], {"wrapping.key": os.urandom(32).hex()})
    values["settings"] |= {"no_modules": False, "shutdown_delay": 0, "backups": "/tmp/backups"}
    values["agents"] = {"enabled": True}
    values["gateways"] = {"routes": {"routes": [{"request": "GET /", "allow": "anyone"}]}}
    values["networkPolicy"] = {"egress": [{"ports": [{"port": 5432}, {"port": 4222}]}]}
    installation.helm_with_migration("install", values)
    first, second = installation.start(2)
    assert "CHARTER_MIGRATION_URL" not in first.variables
    assert installation.accepts_code_of(second) or installation.accepts_code_of(first)
    assert installation.answers_checks(first) and installation.answers_checks(second)

    # The second server passes this on to the first.
    installation.charter(first, f"application module install {MODULE}")
    eventually(lambda: installation.charter(second, "application module call minetest GET servers"))

    installation.charter(first, "user create prometheus --kind service")
    installation.charter(first, "grant allow prometheus -p core.projection.read")
    token = installation.charter(first, "account token create scrape --for prometheus")
    scraper = {"Authorization": f"Bearer {token}"}
    monitor = only("ServiceMonitor", render(SERVER_CHART, values | values_in_manual("monitoring.yaml")))["spec"]
    labels = node.cluster.get("replicas", "service", "charter-servers")["metadata"]["labels"]
    assert monitor["selector"]["matchLabels"].items() <= labels.items()
    eventually(lambda: b"\ncharter_publish_lag_events 0" in first.request(monitor["endpoints"][0], scraper).read())

    values["settings"]["session_idle"] = 60
    installation.helm_with_migration("upgrade", values)
    second.stop()
    assert installation.answers_checks(first)
    assert node.cluster.get("replicas", "pod", first.name)["metadata"]["uid"] == first.uid
    second = second.successor()
    first.stop()
    assert installation.answers_checks(second)
    assert installation.answers_checks(first.successor())


def test_pod_of_sync_feeds_the_server_from_a_database(node: Node) -> None:
    installation = Installation(node, "sync")
    installation.create_certificate()
    node.cluster.kubectl(
        "create", "configmap", "authorities", "--namespace=sync", f"--from-file=ca.crt={node.cluster.authority}"
    )
    values = values_in_manual("one-server.yaml") | {"authoritiesConfigMap": "authorities"}
    values["sync"] = {"docs": {"secret": "docs", "file": {"users": "SELECT 'bob' AS external_id, 'bob' AS username"}}}
    installation.helm("install", values)
    [server] = installation.start(1)
    assert installation.accepts_code_of(server)
    catalog = CHECKOUT / "sdks/cases/catalog.yaml"
    token = installation.charter(server, f"application create docs --folder docs --catalog {catalog}")
    node.cluster.create_secret("sync", "docs", {"token": token, "database": os.environ["CHARTER_MIGRATION_URL"]})

    [manifest] = node.cluster.pods("sync", "app.kubernetes.io/component=sync-docs", 1)
    pod = Pod(node, manifest).wait_until_ready()

    eventually(lambda: "everything was compared" in pod.log())
    assert "bob" in installation.charter(server, "user show docs:bob")
    assert b"\ncharter_sync_leader 1" in pod.request({"port": "metrics", "path": "/metrics"}).read()
    pod.stop()


def test_pod_of_a_feed_publishes_on_nats(node: Node) -> None:
    installation = Installation(node, "feed")
    installation.create_certificate()
    node.cluster.kubectl(
        "create", "configmap", "authorities", "--namespace=feed", f"--from-file=ca.crt={node.cluster.authority}"
    )
    values = values_in_manual("one-server.yaml") | {"authoritiesConfigMap": "authorities"}
    feed = {"secret": "docs", "permissions": ["docs.doc.read", "docs.doc.edit"], "subject": "chart.{permission}"}
    values["feeds"] = {"docs": feed | {"type": "doc"}}
    installation.helm("install", values)
    [server] = installation.start(1)
    assert installation.accepts_code_of(server)
    catalog = CHECKOUT / "sdks/cases/catalog.yaml"
    token = installation.charter(server, f"application create docs --folder docs --catalog {catalog}")
    node.cluster.create_secret("feed", "docs", {"token": token, "nats": os.environ["CHARTER_NATS_URL"]})

    [manifest] = node.cluster.pods("feed", "app.kubernetes.io/component=feed-docs", 1)
    pod = Pod(node, manifest)

    eventually(lambda: pod.log().count("no stream has this subject") == 2)
    nats = urlsplit(os.environ["CHARTER_NATS_URL"])
    stream = json.dumps({"name": "CHART", "subjects": ["chart.>"]})
    with socket.create_connection((nats.hostname, nats.port)) as connection:
        request = f"PUB $JS.API.STREAM.CREATE.CHART _INBOX.chart {len(stream)}\r\n{stream}\r\n"
        connection.sendall(f"CONNECT {{}}\r\n{request}".encode())
        eventually(lambda: pod.log().count("The feed continues") == 2)
    pod.stop()
