//! An authorization webhook for the API server. It finds the offered roles that cover a request, and Charter's
//! evaluator says whether the user has one of them. It never denies: RBAC and other authorizers keep their say.
//!
//! The API server sends a Charter token, which is passed on. So the webhook has no secret of Charter, and no callers of
//! its own to authenticate.

mod rules;

use crate::{
    charter::{Charter, CharterError},
    cluster::Cluster,
    program::describe,
    settings::{Settings, Target},
};
use anyhow::Context;
use axum::{
    Json, Router,
    extract::State,
    http::{HeaderMap, StatusCode, header},
    routing::post,
};
use charter_http_server::{ServerOptions, Tls};
use k8s_openapi::api::{
    authorization::v1::{SubjectAccessReview, SubjectAccessReviewSpec, SubjectAccessReviewStatus},
    rbac::v1::PolicyRule,
};
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::{net::TcpListener, sync::watch};

/// How often the settings, the roles and the certificate are read again.
const READ_EVERY: Duration = Duration::from_secs(5);
/// Older roles may have been narrowed since, so nothing is allowed by them.
const AGE_MAX: Duration = Duration::from_secs(30);

struct Offered {
    settings: Settings,
    roles: Vec<(Target, Arc<Vec<PolicyRule>>)>,
    read_at: Instant,
}

#[derive(Clone)]
struct WebhookState {
    charter: Charter,
    offered: watch::Receiver<Arc<Offered>>,
}

pub(crate) async fn serve(
    cluster: Cluster,
    charter: Charter,
    address: SocketAddr,
    tls: Tls,
    stop: impl Future<Output = ()> + Send,
) -> anyhow::Result<()> {
    let (sender, offered) = watch::channel(read_offered(&cluster).await?);
    let listener = TcpListener::bind(address).await.with_context(|| format!("can't listen on {address}"))?;
    tracing::info!("the webhook is at https://{}/authorize", listener.local_addr()?);
    let options = ServerOptions { tls: Some(tls.clone()), ..ServerOptions::default() };
    tokio::spawn(async move {
        loop {
            tokio::time::sleep(READ_EVERY).await;
            let read = read_offered(&cluster).await.map(|offered| drop(sender.send_replace(offered)));
            if let Err(error) = read.and_then(|()| Ok(tls.reload()?)) {
                tracing::warn!(error = describe(&error), "the roles or the certificate can't be read again");
            }
        }
    });
    let router =
        Router::new().route("/authorize", post(authorize)).with_state(WebhookState { charter, offered });
    Ok(charter_http_server::serve_with(listener, options, router, stop).await?)
}

async fn read_offered(cluster: &Cluster) -> anyhow::Result<Arc<Offered>> {
    let read_at = Instant::now();
    let settings = cluster.settings().await?;
    let mut roles = Vec::new();
    let mut known = BTreeMap::new();
    for target in settings.targets() {
        // Many namespaces offer the same ClusterRole.
        let key = (target.role.clone(), target.namespace.clone().filter(|_| target.kind == "Role"));
        if !known.contains_key(&key) {
            known.insert(
                key.clone(),
                Arc::new(cluster.role(&target).await?.map(|role| role.rules).unwrap_or_default()),
            );
        }
        roles.extend(known.get(&key).map(|rules| (target, Arc::clone(rules))));
    }
    Ok(Arc::new(Offered { settings, roles, read_at }))
}

async fn authorize(
    State(WebhookState { charter, offered }): State<WebhookState>,
    headers: HeaderMap,
    Json(review): Json<SubjectAccessReview>,
) -> Result<Json<SubjectAccessReview>, (StatusCode, String)> {
    let token =
        headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let token = token.ok_or((StatusCode::UNAUTHORIZED, "send a token of Charter".to_owned()))?;
    let offered = Arc::clone(&offered.borrow());
    if offered.read_at.elapsed() > AGE_MAX {
        return Err((StatusCode::SERVICE_UNAVAILABLE, "the roles of the cluster can't be read".to_owned()));
    }
    let reason = decide(&charter.with_secret(token), &offered, &review.spec).await.map_err(|error| {
        tracing::warn!(%error, "a request can't be decided");
        let is_unreachable = matches!(error, CharterError::Unreachable { .. });
        (
            if is_unreachable { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::FORBIDDEN },
            error.to_string(),
        )
    })?;
    let status = SubjectAccessReviewStatus { allowed: reason.is_some(), reason, ..Default::default() };
    Ok(Json(SubjectAccessReview { status: Some(status), ..review }))
}

/// Returns why the request is allowed, if it is.
async fn decide(
    charter: &Charter,
    offered: &Offered,
    request: &SubjectAccessReviewSpec,
) -> Result<Option<String>, CharterError> {
    let namespace = request.resource_attributes.as_ref().and_then(|attributes| attributes.namespace.as_ref());
    let covering = offered.roles.iter().filter(|(target, rules)| {
        target.namespace.as_ref().is_none_or(|own| Some(own) == namespace)
            && rules.iter().any(|rule| rules::covers(rule, request))
    });
    let targets: Vec<&Target> = covering.map(|(target, _)| target).collect();
    let name = request.user.as_deref().filter(|name| !name.starts_with("system:") && !targets.is_empty());
    let Some(name) = name else { return Ok(None) };
    let Some(user) = charter.user_called(&offered.settings, name).await? else { return Ok(None) };
    if charter.lacks_link(&offered.settings, &user, name).await? {
        return Ok(None);
    }
    let decisions = charter
        .check(&user, targets.iter().map(|target| (target.permission(), target.object.clone())))
        .await?;
    let allowed = targets.iter().zip(decisions).find(|(_, decision)| decision.allowed);
    Ok(allowed.map(|(target, decision)| {
        format!(
            "Charter allows {} on {} at version {}",
            target.permission(),
            target.object,
            decision.policy_version
        )
    }))
}
