global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - /usr/share/charter/monitoring/*-alerts.yaml

scrape_configs:
  - job_name: charter
    scheme: https
    tls_config: {ca_file: /etc/prometheus/authority.pem, server_name: charter.example.org}
    authorization: {credentials_file: /etc/prometheus/charter.token}
    static_configs:
      - targets: ["charter-1.internal:7400", "charter-2.internal:7400"]
