"""What the connector's chart makes of its values, compared with `charter-kubernetes manifests`."""

import json
import re
from pathlib import Path

import pytest
import yaml

from support import CONNECTOR_CHART, PROGRAMS, CommandFailed, Json, objects_in, only, render, run

ACCEPTED = [
    "{cluster_roles: [view]}",
    "{namespaces: {'123': [Role/no], empty: []}, during_outages: end_access, lease: 90s, max_duration: 1.5h}",
    """{cluster_roles: [view, 'system:a.b_c', '1'], namespaces: {b: [edit, Role/x, admin], b-a: [edit]},
        user_name: login_name, user_prefix: 'oidc:', readers: [staff, 'R&D <a>'], job_image: pause, require_link: true,
        allow_rbac_changes: true, max_duration: 1000h}""",
    "{cluster_roles: [view, edit], namespaces: {a: [edit]}, cluster_wide: binding}",
    "{cluster_roles: [view], cluster_wide: impersonation, standalone: false, namespace_groups: {}, direct: null}",
    """{cluster_roles: [view], namespaces: {a: [edit], a-b: [edit]}, namespace_groups: {
        teams: {labels: {tier: 'true', example.org/team: a}, roles: [view, Role/x, edit]},
        others: {labels: {tier: b}, roles: [edit]}}}""",
    """{namespaces: {a: [edit]}, direct: {users: ['Zoë "Z"'], groups: [on-call], cluster_roles: [view, admin],
        namespaces: {a: [Role/x, admin], b: [edit]}, max_duration: 90m}}""",
    "{standalone: true, max_duration: 1h, direct: {groups: [on-call], namespaces: {a: [edit]}, max_duration: 2h}}",
    "{standalone: true, direct: {users: [alice], cluster_roles: [cluster-admin]}}",
]
REFUSED = {
    "{cluster: Prod}": "cluster",
    "{cluster_role: [view]}": "cluster_role",
    "{cluster_roles: []}": "name no role",
    "{cluster_roles: ['*']}": "cluster_roles",
    "{cluster_roles: [Role/a]}": "cluster_roles",
    "{cluster_roles: [a.b, 'a:b']}": "differ only in punctuation",
    "{namespaces: {a: [edit, Role/edit]}}": "twice",
    "{namespaces: {kube-escalate-roles: [edit]}}": "every other role",
    "{namespace_groups: {a: {labels: {}, roles: [edit]}}}": "labels",
    "{lease: 5s}": "from 6s to 1h",
    "{max_duration: 0s}": "above zero",
    "{readers: []}": "readers",
    "{cluster_wide: binding, during_outages: end_access}": "no lease can end",
    "{standalone: true}": "no Charter to ask",
    "{direct: {cluster_roles: [view]}}": "needs `users` or `groups`",
    "{direct: {users: [a]}}": "names no role",
    "{direct: {groups: ['system:authenticated'], cluster_roles: [view]}}": "reserves the prefix",
    "{direct: {users: [a], namespaces: {kube-escalate: [edit]}}}": "every other role",
}
SMALLEST: Json = {"cluster": "prod", "cluster_roles": ["view"]}
WORKLOAD = {"Deployment", "PodDisruptionBudget", "NetworkPolicy"}


def printed(settings: Json) -> list[Json]:
    file = json.dumps({"during_outages": "keep_access"} | settings)
    return objects_in(run(PROGRAMS / "charter-kubernetes", "manifests", "/dev/stdin", stdin=file))


def rendered(settings: Json, **values: Json) -> list[Json]:
    charter = {} if settings.get("standalone") else {"server": "https://charter.example.org"}
    return render(CONNECTOR_CHART, {"settings": settings, "charter": charter, "policiesApplied": True} | values)


def comparable(objects: list[Json]) -> Json:
    by_name = {f"{it['kind']}/{it['metadata'].get('namespace', '')}/{it['metadata']['name']}": it for it in objects}
    assert len(by_name) == len(objects)
    data = by_name["ConfigMap/kube-escalate/kube-escalate-config"]["data"]
    data["settings.json"] = json.loads(data["settings.json"])
    # Helm creates the one, and is told to keep what the records need.
    by_name.pop("Namespace//kube-escalate", None)
    for name, item in by_name.items():
        if "/kube-escalate-records" in name:
            item["metadata"].pop("annotations", None)
    return {name: item for name, item in by_name.items() if item["kind"] not in WORKLOAD}


@pytest.mark.parametrize("text", ACCEPTED, ids=range(len(ACCEPTED)))
def test_chart_gives_what_the_program_prints(text: str) -> None:
    settings = {"cluster": "prod"} | yaml.safe_load(text)
    of_chart = comparable(rendered(settings))
    of_program = comparable(printed(settings))
    assert of_chart.keys() == of_program.keys()
    for name in of_chart:
        assert of_chart[name] == of_program[name], name


@pytest.mark.parametrize("text", REFUSED)
def test_chart_refuses_what_the_program_refuses(text: str) -> None:
    settings = SMALLEST | yaml.safe_load(text)
    with pytest.raises(CommandFailed):
        printed(settings)
    with pytest.raises(CommandFailed, match=REFUSED[text]):
        rendered(settings)


def test_schema_has_every_member_of_the_settings() -> None:
    with pytest.raises(CommandFailed) as refusal:
        printed({"unknown": 1})
    members = re.findall(r"`(\w+)`", str(refusal.value).split("expected one of")[1])
    schema = json.loads((CONNECTOR_CHART / "values.schema.json").read_text())
    assert set(schema["properties"]["settings"]["properties"]) == set(members)


def test_chart_needs_its_namespace_and_a_server() -> None:
    with pytest.raises(CommandFailed, match="-n kube-escalate"):
        render(CONNECTOR_CHART, {"settings": SMALLEST}, namespace="default")
    with pytest.raises(CommandFailed, match=r"needs charter\.server"):
        render(CONNECTOR_CHART, {"settings": SMALLEST})


def test_network_policy_allows_charter_and_the_api_server() -> None:
    def ports(objects: list[Json]) -> set[int]:
        return {port["port"] for rule in only("NetworkPolicy", objects)["spec"]["egress"] for port in rule["ports"]}

    assert ports(rendered(SMALLEST, charter={"server": "http://[::1]:81/a"})) == {53, 81, 443, 6443, 7400, 8443}
    with_cilium = rendered(SMALLEST, networkPolicy={"cilium": True})
    assert ports(with_cilium) == {53, 443, 7400}
    assert only("CiliumNetworkPolicy", with_cilium)["spec"]["egress"] == [{"toEntities": ["kube-apiserver"]}]


def test_each_alert_fires_for_its_cause_alone(tmp_path: Path) -> None:
    def case(changed: dict[str, str], firing: list[str]) -> Json:
        series = {"leader": "1x30", "reachable": "1x30", "refused_jobs_total": "3x30"} | changed
        inputs = [{"series": f"charter_kubernetes_{name}", "values": values} for name, values in series.items()]
        samples = [{"labels": f'{{alertname="CharterKubernetes{name}"}}', "value": 1} for name in firing]
        query = {"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "30m"}
        return {"interval": "1m", "input_series": inputs, "promql_expr_test": [query | {"exp_samples": samples}]}

    cases = [
        case({"bindings_without_job": "0x30", "unreported_escalations": "0x30"}, []),
        case({"leader": "0x30"}, ["NoLeader"]),
        case({"leader": "1x5"}, ["NoLeader"]),
        case({"leader": "1x5", 'leader{cluster="other"}': "1x30"}, ["NoLeader"]),
        case({"reachable": "0x30"}, ["Unreachable"]),
        case({"refused_jobs_total": "0+1x30"}, ["JobsRefused"]),
        case({"refused_jobs_total": "_x25 1x5"}, ["JobsRefused"]),
        case({"bindings_without_job": "1x30"}, ["BindingWithoutJob"]),
        case({"unreported_escalations": "1x30"}, ["EscalationUnreported"]),
    ]
    rules = only("PrometheusRule", rendered(SMALLEST, monitoring={"rules": {"enabled": True}}))
    (tmp_path / "rules.yaml").write_text(json.dumps(rules["spec"]))
    (tmp_path / "cases.yaml").write_text(json.dumps({"rule_files": ["rules.yaml"], "tests": cases}))
    run("promtool", "test", "rules", tmp_path / "cases.yaml")


def test_only_named_peers_read_the_metrics() -> None:
    assert "ingress" not in only("NetworkPolicy", rendered(SMALLEST))["spec"]
    peers = [{"namespaceSelector": {"matchLabels": {"name": "monitoring"}}}]
    allowed = only("NetworkPolicy", rendered(SMALLEST, networkPolicy={"from": peers}))["spec"]["ingress"]
    assert allowed == [{"ports": [{"port": 8080}], "from": peers}]
