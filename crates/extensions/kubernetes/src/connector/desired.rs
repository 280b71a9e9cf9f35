//! Asks Charter which bindings there should be.

use crate::{
    charter::{Charter, CharterError, time},
    objects::{Place, Record},
    settings::{BoundRole, Settings, Target},
};
use charter_api_types::{Escalation, User};
use charter_events::{CorePermission, Pattern, PermissionKey};
use futures_util::{StreamExt, stream};
use k8s_openapi::jiff::Timestamp;
use std::{collections::BTreeMap, time::Instant};
use uuid::Uuid;

/// How many escalations are confirmed at once.
const REQUESTS_AT_ONCE: usize = 8;

/// A binding that there should be.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct DesiredBinding {
    /// Of the escalation that ends last, if several give the same.
    pub(super) record: Record,
    pub(super) escalations: Vec<Uuid>,
    pub(super) role: BoundRole,
    /// Charter's time when it confirmed this.
    pub(super) now: Timestamp,
    /// When that answer arrived.
    pub(super) received: Option<Instant>,
    /// Whether a maximum made it shorter than it was requested.
    pub(super) is_clamped: bool,
}

#[derive(Debug, Default)]
pub(super) struct Live {
    pub(super) desired: BTreeMap<Place, DesiredBinding>,
    /// The escalations that get no binding, and why.
    pub(super) refused: Vec<(Uuid, String)>,
}

/// What one escalation gets.
enum Confirmation {
    Bindings(Vec<(Place, DesiredBinding)>),
    Refused(&'static str),
}

/// Without the permission to read escalations, their list is empty and not refused.
pub(super) async fn require_sight(charter: &Charter, settings: &Settings) -> anyhow::Result<()> {
    let object = settings.object(None);
    anyhow::ensure!(
        charter.has_permission(CorePermission::EscalationRead.as_str(), &object).await?,
        "its token may not read the escalations of {object}: run `charter-kubernetes register`, and use a token of {}",
        settings.own_name()
    );
    Ok(())
}

/// Has the evaluator confirm each escalation, so that a deny counts here as it does everywhere.
pub(super) async fn confirm(
    charter: &Charter,
    settings: &Settings,
    escalations: &[Escalation],
) -> Result<Live, CharterError> {
    let targets = &settings.targets();
    let mut live = Live::default();
    let mut answers = stream::iter(escalations)
        .map(|escalation| async move {
            (escalation.id, bindings_of(charter, settings, targets, escalation).await)
        })
        .buffered(REQUESTS_AT_ONCE);
    while let Some((id, answer)) = answers.next().await {
        match answer {
            Ok(Confirmation::Bindings(bindings)) => {
                bindings.into_iter().for_each(|(place, desired)| live.add(place, desired))
            }
            Ok(Confirmation::Refused(cause)) => live.refused.push((id, cause.to_owned())),
            Err(error @ CharterError::Refused { .. }) => live.refused.push((id, error.to_string())),
            Err(error) => return Err(error),
        }
    }
    Ok(live)
}

impl Live {
    fn add(&mut self, place: Place, mut new: DesiredBinding) {
        if let Some(mut known) = self.desired.remove(&place) {
            if known.record.expires_at >= new.record.expires_at {
                std::mem::swap(&mut known, &mut new);
            }
            new.escalations.append(&mut known.escalations);
        }
        self.desired.insert(place, new);
    }
}

async fn bindings_of(
    charter: &Charter,
    settings: &Settings,
    targets: &[Target],
    escalation: &Escalation,
) -> Result<Confirmation, CharterError> {
    let given: Vec<&Target> = targets
        .iter()
        .filter(|target| target.object == escalation.scope && gives(&escalation.role_permissions, target))
        .collect();
    if given.is_empty() {
        return Ok(Confirmation::Refused("the settings of the cluster do not offer this role there"));
    }
    // A binding can't leave out a part of its role.
    if !escalation.capped_permissions.is_empty() {
        return Ok(Confirmation::Refused("a ceiling caps all or a part of this role"));
    }
    let user = charter.user(&escalation.user.id.to_string()).await?;
    let Some(name) = settings.cluster_user(&user) else {
        return Ok(Confirmation::Refused("the user has no name that the cluster could know them by"));
    };
    if charter.lacks_link(settings, &user, &name).await? {
        return Ok(Confirmation::Refused(
            "the user's name is not linked: they run `kubectl escalate targets` once",
        ));
    }
    let decisions =
        charter.check(&user, given.iter().map(|target| (target.permission(), target.object.clone()))).await?;
    let allowed = given.iter().zip(decisions).filter(|(_, decision)| decision.allowed);
    let bindings: Vec<_> = allowed
        .map(|(target, decision)| binding(settings, target, escalation, &user, &name, time(decision.at)))
        .collect();
    if bindings.is_empty() {
        return Ok(Confirmation::Refused("Charter denies the permission of this role"));
    }
    Ok(Confirmation::Bindings(bindings))
}

/// Whether a Charter role with these permissions gives a target.
pub(crate) fn gives(permissions: &[String], target: &Target) -> bool {
    let Ok(key) = target.permission().parse::<PermissionKey>() else { return false };
    permissions.iter().any(|text| text.parse::<Pattern>().is_ok_and(|pattern| pattern.matches(&key)))
}

/// Returns when an escalation ends in this cluster. That is a whole second, as in kube-escalate's annotation.
pub(crate) fn end_in_cluster(settings: &Settings, escalation: &Escalation) -> Timestamp {
    let began_at = time(escalation.activated_at.unwrap_or(escalation.requested_at));
    let maximum = began_at.checked_add(settings.max_duration.duration()).unwrap_or(began_at);
    Timestamp::from_second(time(escalation.ends_at).min(maximum).as_second()).unwrap_or_default()
}

fn binding(
    settings: &Settings,
    target: &Target,
    escalation: &Escalation,
    user: &User,
    name: &str,
    now: Timestamp,
) -> (Place, DesiredBinding) {
    let groups: Vec<&str> = user.groups.iter().flatten().map(|group| group.slug.as_str()).collect();
    let record = Record {
        escalation: Some(escalation.id),
        requester: name.to_owned(),
        groups: groups.join(","),
        role: target.role.clone(),
        scope: target.scope(),
        reason: escalation.reason.clone(),
        began_at: time(escalation.activated_at.unwrap_or(escalation.requested_at)),
        expires_at: end_in_cluster(settings, escalation),
    };
    let is_clamped = escalation.seconds < escalation.requested_seconds
        || record.expires_at.as_second() < time(escalation.ends_at).as_second();
    let place =
        Place { namespace: target.binding_namespace().map(str::to_owned), name: target.binding_name(name) };
    let desired = DesiredBinding {
        record,
        escalations: vec![escalation.id],
        role: target.bound_role(),
        now,
        received: Some(Instant::now()),
        is_clamped,
    };
    (place, desired)
}
