//! Decides about a request. It fails closed: whatever goes wrong, the result is a refusal.

use crate::{
    identify::{Proof, identify},
    request::{Allowed, Answer, OriginalRequest, USER, USER_ID},
    routes::{Access, Routes},
};
use axum::http::{HeaderMap, StatusCode};
use charter_control::Freshness;
use charter_events::{ObjectId, ObjectType, Offset, Pattern, PermissionKey, Scope, UserId};
use charter_http_core::{app::App, cookies, problem::Problem};
use charter_policy::{AccessControl, Caller, Policy};
use std::sync::Arc;

/// With these headers, many applications use another method than the one that was decided about.
const METHOD_OVERRIDES: [&str; 3] = ["x-http-method-override", "x-http-method", "x-method-override"];

/// What the handlers of both protocols share.
pub(crate) struct Gateway {
    pub(crate) app: App,
    routes: Arc<Routes>,
}

impl Gateway {
    pub(crate) fn new(app: App, routes: Arc<Routes>) -> Self {
        // Creates the metric.
        metrics::counter!("charter_gateway_requests_total", "result" => "allowed").increment(0);
        Self { app, routes }
    }

    /// Answers about a request, or about one that could not be read.
    pub(crate) async fn answer(&self, request: Result<OriginalRequest, Problem>) -> Answer {
        let mut version = self.app.control.policy().version();
        let deciding = async { self.decide(&request?, &mut version).await };
        let result = tokio::time::timeout(self.app.config.request_timeout, deciding)
            .await
            .unwrap_or_else(|_| Err(Problem::overloaded("timeout", "the decision took too long")));
        let code = result.as_ref().map_or_else(Problem::code, |_| "allowed");
        metrics::counter!("charter_gateway_requests_total", "result" => code).increment(1);
        tracing::debug!(result = code, version = version.get(), "a gateway was answered");
        Answer { version, result }
    }

    async fn decide(&self, request: &OriginalRequest, version: &mut Offset) -> Result<Allowed, Problem> {
        refuse_reserved_headers(&request.headers)?;
        let found = self.routes.find(&request.method, request.host.as_deref(), &request.target);
        let access = found.map_err(|refusal| refused("request_refused", refusal.to_string()))?.access;
        let cookies = cookies::without_session(&request.headers);
        if access == Access::Public {
            return Ok(Allowed { username: String::new(), user_id: String::new(), cookies });
        }
        let proof = self.authenticate(request).await?;
        if matches!(self.app.control.freshness(), Freshness::TooStale { .. }) {
            return Err(Problem::unavailable());
        }
        let policy = self.app.control.policy();
        *version = policy.version();
        let (caller, user) = self.active_user(&policy, proof).ok_or_else(Problem::identity_unknown)?;
        let is_allowed = match &access {
            Access::Permission { key, object } => self.has_permission(&policy, &caller, key, object.as_ref()),
            // A token that is limited to some permissions is for those alone.
            Access::Public | Access::SignedIn => {
                caller.token_permissions().is_none_or(|patterns| patterns.contains(&Pattern::all()))
            }
        };
        if !is_allowed {
            // An object that does not exist gets the same answer.
            return Err(refused("forbidden", "you are not allowed to do this"));
        }
        let profile = self.app.control.accounts().profile(user).await.ok_or_else(Problem::unavailable)?;
        Ok(Allowed { username: profile.username.to_string(), user_id: user.to_string(), cookies })
    }

    /// A refused credential counts against the address of the client, as it does in the API.
    async fn authenticate(&self, request: &OriginalRequest) -> Result<Proof, Problem> {
        match identify(&self.app, self.routes.provider_audience(), request).await {
            Err(problem) if problem.code() == Problem::invalid_token().code() => {
                Err(self.app.rate_limiters.check_address(request.client_ip).err().unwrap_or(problem))
            }
            result => result,
        }
    }

    fn active_user(&self, policy: &Policy, proof: Proof) -> Option<(Caller, UserId)> {
        let caller = match proof {
            Proof::Caller(caller) => caller,
            Proof::Identity(identity) => {
                Caller::of(self.app.control.accounts().user_by_identity(policy, &identity)?)
            }
        };
        let user = policy.user(caller.user()?).filter(|user| user.is_active())?;
        Some((caller, user.id))
    }

    fn has_permission(
        &self,
        policy: &Policy,
        caller: &Caller,
        key: &PermissionKey,
        object: Option<&(ObjectType, String)>,
    ) -> bool {
        let scope = match object {
            None => Some(Scope::Global),
            Some((object_type, name)) => self.find_object(policy, object_type, name).map(Scope::Object),
        };
        scope.filter(|scope| policy.permission_applies(key, *scope)).is_some_and(|scope| {
            let decision = policy.at(self.app.control.now()).is_allowed(caller, key, scope);
            decision.is_ok_and(|decision| decision.allowed())
        })
    }

    /// The application knows an object by its external id. Charter's own id counts only for an object without one.
    fn find_object(&self, policy: &Policy, object_type: &ObjectType, name: &str) -> Option<ObjectId> {
        let object =
            policy.object(self.app.control.resolve_object_of(policy, object_type.as_str(), name)?)?;
        object.external_id.is_none_or(|external| external.as_str() == name).then_some(object.id)
    }
}

fn refused(code: &'static str, detail: impl Into<String>) -> Problem {
    Problem::new(StatusCode::FORBIDDEN, code, detail)
}

/// Gateways replace the user's headers, but not all do so in every case. CGI reads `_` in a name as `-`.
fn refuse_reserved_headers(headers: &HeaderMap) -> Result<(), Problem> {
    let is_reserved = |name: &str| name == USER || name == USER_ID || METHOD_OVERRIDES.contains(&name);
    match headers.keys().find(|name| is_reserved(&name.as_str().replace(['_', '.'], "-"))) {
        Some(name) => Err(refused("request_refused", format!("a client must not send the header `{name}`"))),
        None => Ok(()),
    }
}
