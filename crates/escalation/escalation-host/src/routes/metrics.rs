//! The metrics of escalations. They are counted from the policy at each scrape, so all servers agree, and a restart
//! loses none.

use charter_events::{CorePermission, Scope, Timestamp};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest, views::UserNames};
use charter_policy::{Escalation, EscalationState as State};
use metrics_exporter_prometheus::PrometheusBuilder;
use std::time::Duration;

const DURATION: &str = "charter_escalation_duration_seconds";
const BUCKETS: [f64; 8] = [60.0, 300.0, 900.0, 1_800.0, 3_600.0, 14_400.0, 28_800.0, 86_400.0];

/// The labels say who had which role, so they are only for a caller who may read that.
pub(crate) async fn render(request: &AuthenticatedRequest) -> Result<String, Problem> {
    if !request.has_core_permission(CorePermission::EscalationRead, Scope::Global) {
        return Ok(String::new());
    }
    let users: Vec<_> = request.policy.escalations().map(|it| it.request.user).collect();
    let names = UserNames::of(request, users).await;
    let recorder =
        PrometheusBuilder::new().set_buckets(&BUCKETS).map_err(|_| Problem::internal())?.build_recorder();
    metrics::with_local_recorder(&recorder, || {
        for it in request.policy.escalations() {
            count(it, user_label(it, &names), request.now);
        }
    });
    Ok(recorder.handle().render())
}

fn user_label(it: &Escalation, names: &UserNames) -> String {
    match it.name_without_account() {
        Some(name) => format!("{name} (no account)"),
        None => names.user(it.request.user).to_string(),
    }
}

fn count(it: &Escalation, user: String, now: Timestamp) {
    let labels = [("user", user), ("role", it.role_name.clone()), ("scope", it.scope_name.clone())];
    let state = it.state(now);
    for (name, counts, about) in [
        ("charter_escalations_active", state == State::Active, "Escalations that are active"),
        ("charter_escalations_pending", state == State::Pending, "Requests that wait for approvals"),
        ("charter_escalations_unreviewed", it.needs_review(), "Break-glass escalations without a review"),
    ] {
        metrics::describe_gauge!(name, about);
        metrics::gauge!(name, &labels).increment(u8::from(counts));
    }
    for (name, counts, about) in [
        ("charter_escalations_total", it.began_at().is_some(), "Escalations that began, with extensions"),
        ("charter_escalations_expired_total", state == State::Expired, "Escalations that ran to their end"),
        ("charter_escalations_revoked_total", state == State::Revoked, "Escalations that were ended early"),
    ] {
        metrics::describe_counter!(name, about);
        metrics::counter!(name, &labels).increment(counts.into());
    }
    metrics::describe_histogram!(DURATION, "How long the ended escalations lasted");
    let durations = metrics::histogram!(DURATION, &labels);
    // Both times have to be by one clock.
    let ended_at = match &it.direct {
        Some(direct) => direct.ended_at,
        None => (!state.is_open()).then_some(it.ends_at),
    };
    if let Some((began, ended)) = it.began_at().zip(ended_at) {
        durations.record(Duration::from_micros(ended.as_micros().abs_diff(began.as_micros())));
    }
}
