//! Whose server it is for a node: who may put one on Charter's own host, and for whose quota it counts.
//!
//! A transfer changes neither. It needs no consent, so a user could fill the quota of another and empty their own.

use super::{
    catalog::{MANAGE, OWN_QUOTA, USE_LOCAL_NODE},
    placement,
    servers::Servers,
};
use crate::{
    settings::LOCAL_NODE,
    tasks::{Action, Adoption},
};
use charter_module_sdk::{Error, GLOBAL, Object, Request, Result};

/// Requires that the caller may put a server on a node.
pub(crate) async fn require_may_use(request: &Request, node: &str) -> Result {
    if node == LOCAL_NODE { request.host.require_global(USE_LOCAL_NODE).await } else { Ok(()) }
}

pub(crate) async fn has_global(request: &Request, permission: &str) -> Result<bool> {
    Ok(request.host.effective(GLOBAL).await?.iter().any(|key| key == permission))
}

/// Tells a node that a server counts for the caller.
pub(crate) async fn assign_to_caller(
    servers: &Servers,
    request: &Request,
    object: &Object,
    node: &str,
) -> Result {
    let adoption = Adoption { has_own_quota: has_global(request, OWN_QUOTA).await? };
    servers.run_on(node, Some(request), Action::Adopt.task_with(&object.id, &adoption)).await.map(drop)
}

/// Makes a server the caller's, as if they had created it.
pub(crate) async fn adopt(servers: &Servers, request: &Request, object: &Object, node: &str) -> Result {
    require_may_use(request, node).await?;
    request.host.record(MANAGE, &object.reference(), "began to adopt").await?;
    assign_to_caller(servers, request, object, node).await?;
    if node == LOCAL_NODE { servers.set_placement(&object.id, node).await } else { Ok(()) }
}

/// A server that was created through Charter's own API, or by an earlier build, is on Charter's host although no user
/// was allowed to put it there. The first caller who may adopts it.
pub(crate) async fn require_placed(servers: &Servers, request: &Request, object: &Object) -> Result {
    if servers.placement(&object.id).await?.is_some() {
        return Ok(());
    }
    placement::require_not_lost(servers, request, object).await?;
    match adopt(servers, request, object, LOCAL_NODE).await {
        Err(Error::Refused(problem)) if problem.status == 403 => {
            let detail = format!(
                "this server is not admitted to Charter's own host: a user who has `{MANAGE}` on it and \
                 `{USE_LOCAL_NODE}` platform-wide has to adopt it"
            );
            Err(Error::refused(403, "forbidden", detail))
        }
        adopted => adopted,
    }
}
