//! Whose server it is for a node: who may put one on Charter's own host, and for whose quota it counts.
//!
//! A transfer changes neither. It needs no consent, so a user could fill the quota of another and empty their own.

use super::{
    catalog::{MANAGE, OWN_QUOTA, USE_LOCAL_NODE},
    servers::Servers,
};
use crate::{
    settings::LOCAL_NODE,
    tasks::{Action, Adoption},
};
use charter_module_sdk::{Error, GLOBAL, Object, Request, Result, Task};
use serde_json::json;

/// Requires that the caller may put a server on a node.
pub(crate) async fn require_may_use(request: &Request, node: &str) -> Result {
    if node == LOCAL_NODE { request.host.require_global(USE_LOCAL_NODE).await } else { Ok(()) }
}

/// Tells a server's node that it counts for the caller.
pub(crate) async fn assign_to_caller(servers: &Servers, request: &Request, object: &Object) -> Result {
    let has_own_quota = request.host.check_batch(OWN_QUOTA, vec![GLOBAL.to_owned()]).await?.contains(&true);
    let input = json!(Adoption { has_own_quota }).to_string().into();
    servers.run(Some(request), Task { input, ..Action::Adopt.task(&object.id) }).await.map(drop)
}

/// Makes a server the caller's, as if they had created it.
pub(crate) async fn adopt(servers: &Servers, request: &Request, object: &Object, node: &str) -> Result {
    require_may_use(request, node).await?;
    request.host.record(MANAGE, &object.reference(), "began to adopt").await?;
    assign_to_caller(servers, request, object).await?;
    if node == LOCAL_NODE { servers.place_locally(&object.id).await } else { Ok(()) }
}

/// A server that was created through Charter's own API, or by an earlier build, is on Charter's host although no user
/// was allowed to put it there. The first caller who may adopts it.
pub(crate) async fn require_placed(servers: &Servers, request: &Request, object: &Object) -> Result {
    if servers.placement(&object.id).await?.is_some() {
        return Ok(());
    }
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
