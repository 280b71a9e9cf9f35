//! E-mails about access requests: to those who can answer one, and to its requester when it has ended.

use charter_commands::CHEAP_QUERY_STEPS;
use charter_control::{ClientKey, ControlPlane, Notice, QueueShare};
use charter_events::{
    AccessRequestEvent, Area, Event, FeatureEvent, Offset, UserId, duration_text, suggested_command,
};
use charter_policy::{AccessRequest, Policy, work};
use std::sync::Arc;

const RECIPIENTS_MAX: usize = 50;

/// Returns the event of an access request that an event is.
pub(crate) const fn as_request_event(event: &Event) -> Option<AccessRequestEvent<'_>> {
    match event.area() {
        Area::Feature(FeatureEvent::AccessRequest(event)) => Some(event),
        _ => None,
    }
}

/// What an event of a request means, and for whom.
struct News {
    recipients: Vec<UserId>,
    headline: &'static str,
    first_line: String,
    /// The object as the recipients may know it.
    object: String,
}

fn news(
    policy: &Policy,
    request: &AccessRequest,
    event: AccessRequestEvent<'_>,
    requester: &str,
    answerers: Vec<UserId>,
) -> Option<News> {
    let asked = &request.asked;
    let to_requester = |headline, first_line| News {
        recipients: vec![asked.user],
        headline,
        first_line,
        object: asked.reference.clone(),
    };
    match event {
        AccessRequestEvent::Opened(_) => {
            let name = policy.object(asked.object?)?.name;
            Some(News {
                recipients: answerers,
                headline: "Access requested",
                first_line: format!(
                    "{requester} asks for access. The request lapses at {}.",
                    asked.lapses_at
                ),
                object: format!("{name} ({})", asked.reference),
            })
        }
        AccessRequestEvent::Granted(e) => {
            let end = policy.grant(e.grant).and_then(|grant| grant.expires_at);
            let end = end.map_or_else(|| "has no end".to_owned(), |end| format!("ends at {end}"));
            let line = format!("Your request was granted. The access {end}. {}", e.reason);
            Some(to_requester("Access granted", line.trim_end().to_owned()))
        }
        AccessRequestEvent::Declined(e) if !asked.is_hidden => {
            Some(to_requester("Access declined", format!("Your request was declined: {}", e.reason)))
        }
        AccessRequestEvent::Lapsed(e) if policy.user(asked.user)?.is_active() => {
            Some(to_requester("Request lapsed", format!("Your request has lapsed: {}.", e.cause.text())))
        }
        AccessRequestEvent::Declined(_)
        | AccessRequestEvent::Lapsed(_)
        | AccessRequestEvent::Withdrawn(_) => None,
    }
}

pub(crate) async fn send(control: ControlPlane, events: Vec<Event>, version: Offset) {
    let Ok(policy) = control.wait_for_version(version).await else {
        return tracing::warn!("e-mails about an access request were not sent");
    };
    for event in events.iter().filter_map(as_request_event) {
        let Some(request) = policy.access_request(event.request()) else { continue };
        let user = request.asked.user;
        let requester = control
            .accounts()
            .profile(user)
            .await
            .map_or_else(|| user.to_string(), |it| it.username.to_string());
        let is_new = matches!(event, AccessRequestEvent::Opened(_));
        let answerers = if is_new { answerers(&control, &policy, request).await } else { Vec::new() };
        let Some(news) = news(&policy, request, event, &requester, answerers) else { continue };
        let subject = format!("{}: {requester} on {}", news.headline, news.object);
        let text = text_of(&control, &policy, request, &news);
        let recipients = news.recipients.into_iter().take(RECIPIENTS_MAX).collect();
        control.accounts().notify(Notice { recipients, subject, text }, QueueShare::User(user)).await;
    }
}

/// The search counts against the share and the allowance of the requester.
async fn answerers(control: &ControlPlane, policy: &Arc<Policy>, request: &AccessRequest) -> Vec<UserId> {
    let client = ClientKey::User(request.asked.user);
    let owner = request.asked.object.and_then(|id| policy.object(id)?.owner);
    let policy = Arc::clone(policy);
    let request = request.clone();
    let search = move || policy.answerers(&request, policy.recorded_at());
    if let Ok(found) = work::within(CHEAP_QUERY_STEPS, &search) {
        return found;
    }
    control.run_comparison(client, search).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "only the owner of an object is told of a request for access to it");
        Vec::from_iter(owner)
    })
}

fn text_of(control: &ControlPlane, policy: &Policy, request: &AccessRequest, news: &News) -> String {
    let asked = &request.asked;
    let id = request.id();
    let link = control.accounts().public_url().map(|url| format!("    {url}/#/requests/{id}\n"));
    let command = suggested_command!("charter request show {}", id);
    format!(
        "{}\n\nAccess: {} on {}\nLength: {}\nReason: {}\n\n{}    {command}\n",
        news.first_line,
        policy.content_name(&asked.content),
        news.object,
        asked.seconds.map_or_else(|| "no end".to_owned(), duration_text),
        if asked.reason.is_empty() { "none" } else { &asked.reason },
        link.unwrap_or_default(),
    )
}
