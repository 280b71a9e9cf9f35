//! Decides about a request. It fails closed: whatever goes wrong, the result is a refusal.

use crate::{
    access_log::{self, Findings},
    ask_for_access,
    authorization::{Authorization, ProviderTokens},
    codes::{self, Code},
    further_requests::{access_to_destination, refuse_other_protocols},
    identify::{Proof, identify},
    permission::{Purpose, is_allowed, require_current},
    request::{Allowed, Answer, KEEP_AUTHORIZATION, OriginalRequest, Outcome, Redirect, USER, USER_ID},
    routes::{Access, Application, Challenge, Match, Routes},
    sign_in,
};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use charter_control::Freshness;
use charter_events::UserId;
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
        let mut findings = Findings { version: self.app.control.policy().version(), route: None, user: None };
        let deciding = async { self.decide(request.as_ref().map_err(Problem::clone)?, &mut findings).await };
        let result = tokio::time::timeout(self.app.config.request_timeout, deciding)
            .await
            .unwrap_or_else(|_| Err(Problem::overloaded(codes::TIMEOUT, "the decision took too long")));
        let answer = Answer { version: findings.version, result };
        metrics::counter!("charter_gateway_requests_total", "result" => answer.code()).increment(1);
        access_log::write(request.as_ref().ok(), &findings, &answer);
        // The metric and the log have it as the refusal that it is.
        match self.redirect_to_ask(request.as_ref().ok(), &answer) {
            Some(redirect) => Answer { result: Ok(Outcome::Redirect(redirect)), ..answer },
            None => answer,
        }
    }

    fn redirect_to_ask(&self, request: Option<&OriginalRequest>, answer: &Answer) -> Option<Redirect> {
        let page = answer.result.as_ref().err()?.ask_url()?;
        let location = HeaderValue::from_str(page).ok()?;
        let is_wanted = self.routes.asks_for_access && sign_in::opens_page(request?);
        is_wanted.then_some(Redirect { location, set_cookie: None })
    }

    async fn decide(&self, request: &OriginalRequest, findings: &mut Findings) -> Result<Outcome, Problem> {
        let application = self.application(request);
        if let Some(application) = application.filter(|_| sign_in::is_callback(request)) {
            refuse_reserved_headers(&request.headers)?;
            return sign_in::finish(&self.app, application, request).await.map(Outcome::Redirect);
        }
        let (route, destination) = match self.route_and_destination(request) {
            Ok(found) => found,
            Err(problem) => {
                findings.user = self.sender(request).await;
                return Err(problem);
            }
        };
        findings.route = Some(route.number);
        let authorization = self.authorization(request, route.challenge);
        let anonymous = Allowed {
            username: String::new(),
            user_id: String::new(),
            cookies: cookies::without_session(&request.headers),
            has_own_cookie: cookies::has_own(&request.headers),
            authorization: authorization.for_application(),
        };
        let needed = || std::iter::once(&route.access).chain(&destination);
        if needed().all(|access| *access == Access::Public) {
            return Ok(Outcome::Allowed(anonymous));
        }
        let proof = match self.authenticate(request, &authorization).await {
            Err(problem) if problem.status() == StatusCode::UNAUTHORIZED => {
                let can_sign_in = sign_in::opens_page(request) && !authorization.is_for_charter();
                return match application.filter(|_| can_sign_in) {
                    Some(application) => {
                        sign_in::begin(&self.app, application, request).map(Outcome::Redirect)
                    }
                    None => Err(with_challenge(problem, route.challenge)),
                };
            }
            proof => proof?,
        };
        if matches!(self.app.control.freshness(), Freshness::TooStale { .. }) {
            return Err(Problem::unavailable());
        }
        let policy = self.app.control.policy();
        findings.version = policy.version();
        let (caller, user) = self.active_user(&policy, proof).ok_or_else(Problem::identity_unknown)?;
        findings.user = Some(user);
        needed().try_for_each(|access| require_current(&self.app.control, &policy, &caller, access))?;
        let is_admitted = |access| is_allowed(&self.app.control, &policy, &caller, access, Purpose::Admit);
        if let Some(missing) = needed().find(|access| !is_admitted(*access)) {
            // An object that does not exist gets the same answer.
            let page = ask_for_access::page(&self.app, missing);
            return Err(Problem::new(Code::Forbidden, "you are not allowed to do this").with_ask_url(page));
        }
        let profile = self.app.control.accounts().profile(user).await.ok_or_else(Problem::unavailable)?;
        let username = profile.username.to_string();
        Ok(Outcome::Allowed(Allowed { username, user_id: user.to_string(), ..anonymous }))
    }

    pub(crate) fn application(&self, request: &OriginalRequest) -> Option<&Application> {
        self.routes.application(request.host.as_deref()?)
    }

    /// Returns the route of a request, and what its header `Destination` needs.
    fn route_and_destination(
        &self,
        request: &OriginalRequest,
    ) -> Result<(Match<'_>, Option<Access>), Problem> {
        refuse_reserved_headers(&request.headers)?;
        refuse_other_protocols(&request.headers)?;
        let host = request.host.as_deref();
        let found = match request.announced_method() {
            Some(announced) => self.routes.find_preflight(announced, host, &request.target),
            None => self.routes.find(&request.method, host, &request.target),
        };
        let route = found.map_err(|refusal| Problem::new(codes::REQUEST_REFUSED, refusal.to_string()))?;
        Ok((route, access_to_destination(&self.routes, request)?))
    }

    fn authorization(&self, request: &OriginalRequest, challenge: Challenge) -> Authorization {
        let provider = self.app.oidc.as_ref().and_then(|oidc| {
            let audience = self.routes.provider_audience()?;
            Some(ProviderTokens { issuer: oidc.relying_party.issuer().as_str(), audience })
        });
        Authorization::of(&request.headers, provider, challenge)
    }

    /// Returns who sent a request that is refused for everyone. It is for the log alone, so a failure changes nothing.
    async fn sender(&self, request: &OriginalRequest) -> Option<UserId> {
        let authorization = self.authorization(request, Challenge::default());
        let proof = self.authenticate(request, &authorization).await.ok()?;
        self.active_user(&self.app.control.policy(), proof).map(|(_, user)| user)
    }

    /// A refused credential counts against the address of the client, as it does in the API.
    async fn authenticate(
        &self,
        request: &OriginalRequest,
        authorization: &Authorization,
    ) -> Result<Proof, Problem> {
        match identify(&self.app, &self.routes, self.application(request), request, authorization).await {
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

/// Basic replaces Bearer, because nginx passes on only one challenge.
fn with_challenge(problem: Problem, challenge: Challenge) -> Problem {
    match challenge {
        Challenge::Bearer => problem,
        Challenge::Basic => Problem::new(problem.error_code(), "send a valid API token as the password")
            .with_header(header::WWW_AUTHENTICATE, "Basic realm=\"Charter: the password is an API token\""),
    }
}

/// Gateways replace the user's headers, but not all do so in every case. CGI reads `_` in a name as `-`.
fn refuse_reserved_headers(headers: &HeaderMap) -> Result<(), Problem> {
    let is_reserved = |name: &str| {
        name == USER || name == USER_ID || name == KEEP_AUTHORIZATION || OVERRIDES.contains(&name)
    };
    match headers.keys().find(|name| is_reserved(&name.as_str().replace(['_', '.'], "-"))) {
        Some(name) => {
            Err(Problem::new(codes::REQUEST_REFUSED, format!("a client must not send the header `{name}`")))
        }
        None => Ok(()),
    }
}
