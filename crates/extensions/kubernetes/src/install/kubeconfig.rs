//! A kubeconfig for a connector that runs outside the cluster.

use crate::{
    cluster::{Cluster, has_code},
    names::{CONNECTOR, NAMESPACE},
};
use anyhow::{Context, bail};
use base64::{Engine, engine::general_purpose::STANDARD};
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, Config, api::PostParams};
use serde_json::json;
use std::time::Duration;

/// The token is in a Secret, so that deleting the Secret revokes it.
pub(crate) async fn kubeconfig(config: Config) -> anyhow::Result<String> {
    let server = config.cluster_url.to_string();
    let server_name = config.tls_server_name.clone();
    // Behind a proxy, the cluster's own authority has not signed the certificate at this URL.
    let authorities = config.root_cert.as_deref().map(|certificates| STANDARD.encode(as_pem(certificates)));
    let proxy = config.proxy_url.as_ref().map(ToString::to_string);
    let secrets: Api<Secret> = Api::namespaced(Cluster::new(config)?.0, NAMESPACE);
    let secret = serde_json::from_value(json!({
        "metadata": {"name": CONNECTOR, "annotations": {"kubernetes.io/service-account.name": CONNECTOR}},
        "type": "kubernetes.io/service-account-token",
    }))?;
    if let Err(error) = secrets.create(&PostParams::default(), &secret).await
        && !has_code(&error, 409)
    {
        return Err(error).context("can't create the token of the connector");
    }
    for _ in 0..100 {
        let data = secrets.get(CONNECTOR).await?.data.unwrap_or_default();
        if let Some(token) = data.get("token") {
            let cluster = json!({
                "server": server, "tls-server-name": server_name, "certificate-authority-data": authorities,
                "proxy-url": proxy,
            });
            return Ok(charter_yaml::write(&json!({
                "apiVersion": "v1", "kind": "Config", "current-context": CONNECTOR,
                "clusters": [{"name": CONNECTOR, "cluster": cluster}],
                "users": [{"name": CONNECTOR, "user": {"token": str::from_utf8(&token.0)?}}],
                "contexts": [{"name": CONNECTOR, "context": {"cluster": CONNECTOR, "user": CONNECTOR}}],
            }))?);
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    bail!("the cluster did not fill the Secret `{NAMESPACE}/{CONNECTOR}` with a token")
}

fn as_pem(certificates: &[Vec<u8>]) -> String {
    let block = |certificate: &Vec<u8>| {
        let lines: Vec<String> = certificate.chunks(48).map(|line| STANDARD.encode(line)).collect();
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
    };
    certificates.iter().map(block).collect()
}
