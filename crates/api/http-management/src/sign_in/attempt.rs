//! Counts sign-ins by their method and outcome, and adds them to the history. The statuses of requests don't show them:
//! a browser is redirected after a failure at the provider, as after a success.

use axum::http::StatusCode;
use charter_control::{FactorProof, SignInMethod, SignInOutcome, SignInProof};
use charter_events::{Identity, UserId};
use charter_http_core::{codes, problem::Problem, request_context::RequestContext};

const METHODS: [SignInMethod; 3] =
    [SignInMethod::Password, SignInMethod::IdentityProvider, SignInMethod::DeviceCode];
/// Errors that tell a client how to go on, although nothing that it sent was wrong.
const NOT_FAILURES: [&str; 2] = [codes::SECOND_FACTOR_REQUIRED.name(), codes::NO_SESSION.name()];

/// Starts each series at zero, so that an alert sees its first increase.
pub(crate) fn register() {
    for method in METHODS {
        for outcome in SignInOutcome::ALL {
            counter(method, outcome).increment(0);
        }
    }
}

/// Whom a client claims to be.
pub(crate) enum Claim<'a> {
    Nobody,
    /// A name as it was typed.
    Name(&'a str),
    /// An identity that the provider has confirmed.
    Identity(Identity),
    User(UserId),
}

/// An attempt to sign in, or to prove again who one is.
pub(crate) struct Attempt<'a> {
    request: &'a RequestContext,
    method: SignInMethod,
    pub(crate) claim: Claim<'a>,
    /// The second factor that the client sent.
    pub(crate) factor: Option<&'a FactorProof>,
}

impl<'a> Attempt<'a> {
    pub(crate) const fn new(request: &'a RequestContext, method: SignInMethod, claim: Claim<'a>) -> Self {
        Self { request, method, claim, factor: None }
    }

    /// Records the result of a sign-in, and returns it.
    pub(crate) fn finish<T>(self, result: Result<T, Problem>) -> Result<T, Problem> {
        if result.is_ok() {
            self.record(SignInOutcome::Accepted, None);
        }
        result.map_err(|problem| self.failed(problem))
    }

    /// Records a failure, and returns it. A step that checks a secret and signs no user in calls only this.
    pub(crate) fn failed(&self, problem: impl Into<Problem>) -> Problem {
        let problem: Problem = problem.into();
        let outcome = match problem.status() {
            StatusCode::TOO_MANY_REQUESTS => SignInOutcome::Limited,
            status if status.is_server_error() => SignInOutcome::Unavailable,
            _ => SignInOutcome::Refused,
        };
        if !NOT_FAILURES.contains(&problem.code()) {
            self.record(outcome, Some(problem.code()));
        }
        problem
    }

    fn record(&self, outcome: SignInOutcome, reason: Option<&'static str>) {
        counter(self.method, outcome).increment(1);
        let control = &self.request.app.control;
        let accounts = control.accounts();
        let user = match &self.claim {
            Claim::Nobody => None,
            Claim::Name(name) => accounts.user_named_at_sign_in(name),
            Claim::Identity(identity) => accounts.user_by_identity(&control.policy(), identity),
            Claim::User(user) => Some(*user),
        };
        // A factor is not checked after a wrong password, or for an account that has none.
        let got_to_factor = reason.is_none_or(|code| code == codes::WRONG_PROOF_AT_SIGN_IN.name());
        let has_factor = user.is_some_and(|user| control.policy().has_factor(user));
        let proof = match self.factor.filter(|_| got_to_factor && has_factor) {
            Some(FactorProof::Code(_)) => Some(SignInProof::Code),
            Some(FactorProof::Passkey(_)) => Some(SignInProof::Passkey),
            None => (self.method == SignInMethod::Password).then_some(SignInProof::Password),
        };
        accounts.record_sign_in(user, self.request.sign_in_origin(self.method), outcome, reason, proof);
    }
}

fn counter(method: SignInMethod, outcome: SignInOutcome) -> metrics::Counter {
    metrics::counter!("charter_sign_ins_total", "method" => method.as_str(), "outcome" => outcome.as_str())
}
