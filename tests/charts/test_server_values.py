"""What the server's chart makes of its values."""

import json
import re
import tomllib
from pathlib import Path

import pytest
import yaml

from support import CHECKOUT, SERVER_CHART, VERSION, CommandFailed, Json, only, render, run

TLS = {"tls": {"secret": "tls"}}
REFUSED = {
    "{replicas: 2}": "an installation of its own",
    "{replicas: 2, postgresql: {secret: a}, persistence: {existingClaim: a}}": "can't share a data folder",
    "{postgresql: {owner: {secret: a}}}": "set postgresql.secret too",
    "{postgresql: {secret: a}}": "set settings.backups",
    "{postgresql: {secret: a}, settings: {backups: 's3://a'}}": "set settings.wrapping_key_file",
    "{settings: {backup_keys: /keys/charter}}": "set settings.wrapping_key_file",
    "{tls: {secret: ''}}": "unencrypted",
    "{settings: {allow_plaintext: true}}": "speaks only TLS",
    "{ingress: {enabled: true}}": "settings.public_url",
    "{ingress: {enabled: true}, settings: {public_url: 'https://example.org'}}": "settings.trusted_proxy",
    "{settings: {oidc_issuer: 'https://example.org'}}": "needs settings.oidc_client_id",
    "{monitoring: {serviceMonitor: {enabled: true}}}": "need a token",
    "{settings: {database_url: a}}": "use postgresql.secret",
    "{settings: {webhook_secret: a}}": "set CHARTER_WEBHOOK_SECRET in env",
    "{settings: {public_uri: a}}": "public_uri",
    "{settings: {shutdown_delay: 5s}}": "shutdown_delay",
    "{sync: {docs: {secret: a, file: {database: b}}}}": "may hold a secret",
    "{sync: {docs: {file: {users: a}}}}": "secret",
    "{replicaCount: 2}": "replicaCount",
}


@pytest.mark.parametrize("values", REFUSED)
def test_wrong_values_are_refused_with_the_cause(values: str) -> None:
    with pytest.raises(CommandFailed, match=REFUSED[values]):
        render(SERVER_CHART, TLS | yaml.safe_load(values))


def test_schema_has_every_option_and_no_secret_gets_into_the_config_map() -> None:
    page = (CHECKOUT / "docs/reference/configuration.md").read_text()
    # Another section has a table of the parameters of a database's URL.
    [options] = [section for section in page.split("\n## ") if section.startswith("Options\n")]
    schema = json.loads((SERVER_CHART / "values.schema.json").read_text())
    assert set(schema["properties"]["settings"]["properties"]) == set(re.findall(r"(?m)^\| `(\w+)` \|", options))
    for key in re.findall(r"(?m)^\| `(\w+)` \|.*May hold a secret", options):
        with pytest.raises(CommandFailed, match=key):
            render(SERVER_CHART, TLS | {"settings": {key: "a"}})


def test_settings_keep_their_types_in_the_configuration_file() -> None:
    settings = {"nats_max_bytes": 10**10, "otlp_sample_ratio": 0.5, "mail_from": '"Zoë" <a@example.org>'}
    text = only("ConfigMap", render(SERVER_CHART, TLS | {"settings": settings}))["data"]["charter.toml"]
    written = tomllib.loads(text)
    assert repr({key: written[key] for key in settings}) == repr(settings)


def test_pod_gets_the_claim_the_files_and_the_addresses_that_values_name() -> None:
    values = yaml.safe_load("""
        {persistence: {existingClaim: mine}, filesSecret: files, authoritiesConfigMap: ours, postgresql: {secret: a},
         volumes: [{name: more, emptyDir: {}}], volumeMounts: [{name: more, mountPath: /more}], ipv6: true,
         settings: {backups: none}}""")
    servers = only("StatefulSet", render(SERVER_CHART, TLS | values))["spec"]
    pod = servers["template"]["spec"]
    [container] = pod["containers"]
    assert "volumeClaimTemplates" not in servers
    names = {"data", "config", "tls", "tmp", "authorities", "secrets", "more"}
    assert {volume["name"] for volume in pod["volumes"]} == names
    assert {mount["name"] for mount in container["volumeMounts"]} == names
    assert {"name": "CHARTER_PEER_LISTEN", "value": "[$(POD_IP)]:7401"} in container["env"]


def test_packed_chart_has_the_shipped_alerts(tmp_path: Path) -> None:
    run("helm", "lint", "--strict", SERVER_CHART, "--set=tls.secret=tls")
    run("helm", "package", SERVER_CHART, "--destination", tmp_path)
    objects = render(tmp_path / f"charter-{VERSION}.tgz", {**TLS, "monitoring": {"rules": {"enabled": True}}})
    files = sorted(CHECKOUT.glob("packaging/charter/monitoring/*.yaml"))
    shipped = [group for file in files for group in yaml.safe_load(file.read_text())["groups"]]
    assert only("PrometheusRule", objects)["spec"]["groups"] == shipped


def test_rules_of_a_release_watch_only_its_own_servers(tmp_path: Path) -> None:
    monitoring = {"rules": {"enabled": True}, "serviceMonitor": {"enabled": True, "tokenSecret": "token"}}
    objects = render(SERVER_CHART, {**TLS, "monitoring": monitoring})
    monitor = only("ServiceMonitor", objects)
    relabelings = monitor["spec"]["endpoints"][0]["relabelings"]
    own = {step["targetLabel"]: step["replacement"] for step in relabelings if "replacement" in step}
    own["namespace"] = monitor["metadata"]["namespace"]
    other = own | {"namespace": "staging"}

    def series(name: str, labels: dict[str, str], value: int) -> Json:
        pairs = ",".join(f'{label}="{text}"' for label, text in labels.items())
        return {"series": f"{name}{{{pairs}}}", "values": f"{value}x10"}

    def faults(labels: dict[str, str]) -> list[Json]:
        return [
            series("charter_policy_version", labels, 9),
            series("charter_ready", labels | {"code": "log_damaged"}, 0),
            series("charter_escalations_unreviewed", labels, 1),
            series("charter_webhook_failing", labels, 1),
        ]

    def case(inputs: list[Json], firing: list[str]) -> Json:
        samples = [{"labels": f'{{alertname="Charter{name}"}}', "value": 1} for name in firing]
        query = {"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "10m"}
        return {"interval": "1m", "input_series": inputs, "promql_expr_test": [query | {"exp_samples": samples}]}

    healthy = series("charter_policy_version", own, 9)
    cases = [
        case([*faults(own), *faults(other)], ["NotReady", "BreakGlass", "WebhookFailing"]),
        case([healthy, *faults(other)], []),
        case(faults(other), ["NotScraped"]),
        case([healthy, series("charter_follower_stopped", {"job": "application"}, 1)], ["FollowerStopped"]),
    ]
    (tmp_path / "rules.yaml").write_text(json.dumps(only("PrometheusRule", objects)["spec"]))
    (tmp_path / "cases.yaml").write_text(json.dumps({"rule_files": ["rules.yaml"], "tests": cases}))
    run("promtool", "test", "rules", tmp_path / "cases.yaml")
