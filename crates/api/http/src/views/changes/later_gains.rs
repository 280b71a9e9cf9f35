//! The gains of a previewed command that begin later. A comparison of today's decisions shows nothing of them.

use crate::views::{BeforeAndAfter, UserNames};
use charter_api_types as dto;
use charter_events::{Effect, Event, GrantId, ObjectId, PermissionKey, Scope, Subject, Timestamp, UserId};
use charter_http_core::problem::Problem;
use charter_policy::{DiffChange, DiffFilter, DiffRow, DiffScope, GrantView, Policy};
use std::{collections::BTreeSet, sync::Arc};

/// The most later instants that one preview compares.
const INSTANTS_MAX: usize = 8;

/// Returns what users would gain later, beyond the rows of today. `None` if there is nothing.
pub(crate) async fn later_gains(
    sides: &Arc<BeforeAndAfter>,
    events: &[Event],
    today: &[DiffRow],
    rows_max: usize,
) -> Result<Option<dto::LaterGains>, Problem> {
    let request = &sides.before;
    let instants = sides.later_instants(events);
    let mut later = dto::LaterGains { items: Vec::new(), complete: instants.len() <= INSTANTS_MAX };
    let mut known: BTreeSet<Gain> = today.iter().filter(|row| is_gain(row)).map(Gain::of).collect();
    for from in instants.into_iter().take(INSTANTS_MAX) {
        let before = (Arc::clone(&sides.before.policy), from);
        let after = (Arc::clone(&sides.after.policy), from);
        let reader = Arc::clone(sides);
        let earlier = known.clone();
        let is_new =
            move |row: &DiffRow| is_gain(row) && !earlier.contains(&Gain::of(row)) && reader.may_read(row);
        let control = &request.app.control;
        let found =
            control.diff_where(request.share, before, after, DiffFilter::default(), rows_max, is_new).await?;
        known.extend(found.rows.iter().map(Gain::of));
        let names = UserNames::of(request, found.rows.iter().map(|row| row.user)).await;
        let changes: Vec<_> = found.rows.iter().filter_map(|row| sides.to_dto(row, &names)).collect();
        if !changes.is_empty() {
            later.items.push(dto::LaterGain { from, changes });
        }
        if found.ended_by.is_some() {
            later.complete = false;
            break;
        }
    }
    Ok((!later.items.is_empty() || !later.complete).then_some(later))
}

fn is_gain(row: &DiffRow) -> bool {
    row.change == DiffChange::Gained
}

/// What the rows of different instants have in common if they are the same gain.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Gain {
    user: UserId,
    key: PermissionKey,
    scope: DiffScope,
}

impl Gain {
    fn of(row: &DiffRow) -> Self {
        Self { user: row.user, key: row.key.clone(), scope: row.scope }
    }
}

impl BeforeAndAfter {
    /// Returns when an allow begins, or a deny ends, that the events bring into play.
    fn later_instants(&self, events: &[Event]) -> BTreeSet<Timestamp> {
        let after: &Policy = &self.after.policy;
        let mut instants = BTreeSet::new();
        let mut widened: BTreeSet<Subject> = BTreeSet::new();
        let mut freed: BTreeSet<Subject> = BTreeSet::new();
        for event in events {
            match event {
                Event::GrantIssued(e) if e.effect == Effect::Allow => {
                    instants.extend(e.not_before);
                    widened.insert(e.subject);
                }
                Event::GrantRevoked(e) => freed.extend(self.subject_of_deny(e.grant)),
                Event::GrantEnded(e) => freed.extend(self.subject_of_deny(e.grant)),
                Event::GroupMemberAdded(e) => {
                    freed.insert(Subject::Group(e.group));
                    widened.insert(Subject::User(e.user));
                }
                Event::GroupMemberRemoved(e) => {
                    freed.insert(Subject::User(e.user));
                }
                Event::RolePermissionsChanged(e) if !e.added.is_empty() => {
                    instants.extend(after.grants_of_role(e.role).filter_map(|grant| start_of_allow(&grant)));
                }
                Event::ObjectMoved(e) => instants.extend(starts_above(after, e.object)),
                Event::ObjectInheritanceChanged(e) => instants.extend(starts_above(after, e.object)),
                _ => {}
            }
        }
        instants.extend(grants_for(after, &freed).iter().filter_map(start_of_allow));
        let denies = grants_for(after, &widened).into_iter().filter(|grant| grant.effect == Effect::Deny);
        instants.extend(denies.filter_map(|grant| grant.expires_at));
        instants.retain(|instant| *instant > self.after.now);
        instants
    }

    fn subject_of_deny(&self, grant: GrantId) -> Option<Subject> {
        self.before
            .policy
            .grant(grant)
            .filter(|grant| grant.effect == Effect::Deny)
            .map(|grant| grant.subject)
    }
}

fn start_of_allow(grant: &GrantView<'_>) -> Option<Timestamp> {
    grant.not_before.filter(|_| grant.effect == Effect::Allow)
}

fn starts_above(policy: &Policy, object: ObjectId) -> Vec<Timestamp> {
    let scopes = policy.ancestors(object).map(Scope::Object).chain([Scope::Global]);
    scopes.flat_map(|scope| policy.grants_at(scope)).filter_map(|grant| start_of_allow(&grant)).collect()
}

/// Returns the grants to some subjects, and to the groups of the users among them.
fn grants_for<'p>(policy: &'p Policy, subjects: &BTreeSet<Subject>) -> Vec<GrantView<'p>> {
    let mut all = subjects.clone();
    for subject in subjects {
        if let Subject::User(user) = subject {
            all.extend(policy.subjects_of(*user));
        }
    }
    all.into_iter().flat_map(|subject| policy.grants_of(subject)).collect()
}
