//! Decides about a request. It fails closed: whatever goes wrong, the result is a refusal.

use crate::{
    identify::{Proof, identify},
    permission::is_allowed,
    request::{Allowed, Answer, OriginalRequest, Outcome, USER, USER_ID},
    routes::{Access, Application, Routes},
    sign_in,
};
use axum::http::{HeaderMap, StatusCode};
use charter_control::Freshness;
use charter_events::{Offset, UserId};
use charter_http_core::{app::App, cookies, problem::Problem};
use charter_policy::{Caller, Policy};
use std::sync::Arc;

/// With these headers, many applications use another method or path than the one that was decided about.
const OVERRIDES: [&str; 5] =
    ["x-http-method-override", "x-http-method", "x-method-override", "x-original-url", "x-rewrite-url"];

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
        let code = result.as_ref().map_or_else(Problem::code, Outcome::code);
        metrics::counter!("charter_gateway_requests_total", "result" => code).increment(1);
        tracing::debug!(result = code, version = version.get(), "a gateway was answered");
        Answer { version, result }
    }

    async fn decide(&self, request: &OriginalRequest, version: &mut Offset) -> Result<Outcome, Problem> {
        refuse_reserved_headers(&request.headers)?;
        let application = request.host.as_deref().and_then(|host| self.routes.application(host));
        if let Some(application) = application.filter(|_| sign_in::is_callback(request)) {
            return sign_in::finish(&self.app, application, request).await.map(Outcome::Redirect);
        }
        let found = self.routes.find(&request.method, request.host.as_deref(), &request.target);
        let access = found.map_err(|refusal| refused("request_refused", refusal.to_string()))?.access;
        let cookies = cookies::without_session(&request.headers);
        if access == Access::Public {
            return Ok(Outcome::Allowed(Allowed {
                username: String::new(),
                user_id: String::new(),
                cookies,
            }));
        }
        let proof = match (self.authenticate(request, application).await, application) {
            (Err(problem), Some(application))
                if problem.status() == StatusCode::UNAUTHORIZED && sign_in::opens_page(request) =>
            {
                return sign_in::begin(&self.app, application, request).map(Outcome::Redirect);
            }
            (proof, _) => proof?,
        };
        if matches!(self.app.control.freshness(), Freshness::TooStale { .. }) {
            return Err(Problem::unavailable());
        }
        let policy = self.app.control.policy();
        *version = policy.version();
        let (caller, user) = self.active_user(&policy, proof).ok_or_else(Problem::identity_unknown)?;
        if !is_allowed(&self.app.control, &policy, &caller, &access) {
            // An object that does not exist gets the same answer.
            return Err(refused("forbidden", "you are not allowed to do this"));
        }
        let profile = self.app.control.accounts().profile(user).await.ok_or_else(Problem::unavailable)?;
        let username = profile.username.to_string();
        Ok(Outcome::Allowed(Allowed { username, user_id: user.to_string(), cookies }))
    }

    /// A refused credential counts against the address of the client, as it does in the API.
    async fn authenticate(
        &self,
        request: &OriginalRequest,
        application: Option<&Application>,
    ) -> Result<Proof, Problem> {
        match identify(&self.app, &self.routes, application, request).await {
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
}

fn refused(code: &'static str, detail: impl Into<String>) -> Problem {
    Problem::new(StatusCode::FORBIDDEN, code, detail)
}

/// Gateways replace the user's headers, but not all do so in every case. CGI reads `_` in a name as `-`.
fn refuse_reserved_headers(headers: &HeaderMap) -> Result<(), Problem> {
    let is_reserved = |name: &str| name == USER || name == USER_ID || OVERRIDES.contains(&name);
    match headers.keys().find(|name| is_reserved(&name.as_str().replace(['_', '.'], "-"))) {
        Some(name) => Err(refused("request_refused", format!("a client must not send the header `{name}`"))),
        None => Ok(()),
    }
}
