//! Follows who may escalate to a role with the permissions of a question, and who may approve that.
//!
//! An eligibility is potential access, so no deny and no ceiling counts here: both can end before the user escalates.

use super::{
    answer::{
        EligibleTo, EndReason, Named, NamedObject, Period, PeriodCause, PeriodEligibility, PeriodMembership,
    },
    step::{cause_at, describe},
    window::ListedPeriod,
};
use crate::{
    ClockCorrection, Policy,
    changes::{
        AccessFilter, AccessState, LoggedCommand, Places, RowPosition,
        filter::{find_grant, grant_of},
    },
    work,
};
use charter_events::{
    Area, Eligibility, EligibilityId, EscalationEvent, Event, GrantEvent, GroupEvent, ObjectEvent, Offset,
    PermissionKey, Scope, Subject, UserEvent, UserId,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// An eligibility, and those of the question's permissions that its role has. A period ends when either changes.
#[derive(Debug, PartialEq, Eq)]
struct Offer {
    eligibility: Eligibility,
    permissions: Vec<PermissionKey>,
}

impl Offer {
    fn subject(&self, approves: bool) -> Option<Subject> {
        if approves {
            self.eligibility.rules.approvers.map(Subject::Group)
        } else {
            Some(self.eligibility.subject)
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Holder {
    eligibility: EligibilityId,
    approves: bool,
}

#[derive(Debug)]
struct OpenEligibility {
    offer: Arc<Offer>,
    listed: ListedPeriod,
}

/// What a command may change.
#[derive(Debug, Default)]
pub(super) struct Affected {
    offers: bool,
    users: BTreeSet<UserId>,
}

impl Affected {
    pub(super) fn everything() -> Self {
        Self { offers: true, users: BTreeSet::new() }
    }
}

/// The state after a step, and what led to it.
pub(super) struct Reached<'a> {
    pub(super) state: &'a AccessState,
    /// `None` for the state at which the tracker begins.
    pub(super) command: Option<&'a LoggedCommand>,
    pub(super) corrections: &'a [ClockCorrection],
    pub(super) step_number: u64,
}

#[derive(Debug)]
pub(super) struct EligibilityTracker {
    filter: AccessFilter,
    offers: Vec<Arc<Offer>>,
    /// The users who gave one of the offers. An offer without an approval ends for them when they lose its role.
    givers: BTreeSet<UserId>,
    open: BTreeMap<UserId, BTreeMap<Holder, OpenEligibility>>,
}

impl EligibilityTracker {
    pub(super) const fn new(filter: AccessFilter) -> Self {
        Self { filter, offers: Vec::new(), givers: BTreeSet::new(), open: BTreeMap::new() }
    }

    /// Takes the policy before the command.
    pub(super) fn affected_by(&self, before: &Policy, command: &LoggedCommand) -> Affected {
        let mut affected = Affected::default();
        for (_, event) in &command.events {
            match event.area() {
                Area::Escalation(
                    EscalationEvent::EligibilityGiven(_) | EscalationEvent::EligibilityWithdrawn(_),
                )
                | Area::Role(_)
                | Area::Catalog(_)
                | Area::Ceiling(_) => affected.offers = true,
                Area::Object(ObjectEvent::Created(e)) => {
                    affected.offers |= self.filter.object() == Some(e.object)
                }
                Area::Object(ObjectEvent::Deleted(e)) => {
                    affected.offers |= self.filter.object() == Some(e.object)
                }
                Area::Object(ObjectEvent::Moved(_) | ObjectEvent::InheritanceChanged(_)) => {
                    affected.offers |= self.filter.places != Places::One(Scope::Global);
                }
                Area::User(event) => affected.users.extend([event.user()]),
                Area::Group(GroupEvent::MemberAdded(e)) => affected.users.extend([e.user]),
                Area::Group(GroupEvent::MemberRemoved(e)) => affected.users.extend([e.user]),
                Area::Grant(event) => affected.users.extend(self.givers_reached_by(before, event)),
                _ => {}
            }
        }
        affected
    }

    fn givers_reached_by(&self, before: &Policy, event: GrantEvent<'_>) -> Vec<UserId> {
        let subject = match event {
            GrantEvent::Issued(e) => before.subject_ix(e.subject),
            _ => find_grant(before, grant_of(event)).map(|(_, grant)| grant.subject),
        };
        let is_reached = |giver: &UserId| {
            subject.zip(before.known_principal(*giver)).is_some_and(|(subject, it)| it.includes(subject))
        };
        self.givers.iter().copied().filter(is_reached).collect()
    }

    /// Opens and closes periods, and returns the periods that have ended.
    pub(super) fn update(&mut self, mut affected: Affected, reached: &Reached<'_>) -> Vec<ListedPeriod> {
        let policy = &reached.state.policy;
        if affected.offers {
            let offers = self.offers_in(policy);
            let changed = |these: &[Arc<Offer>], those: &[Arc<Offer>]| -> Vec<Arc<Offer>> {
                these.iter().filter(|offer| !those.contains(offer)).cloned().collect()
            };
            for offer in [changed(&offers, &self.offers), changed(&self.offers, &offers)].concat() {
                let subjects = [false, true].into_iter().filter_map(|approves| offer.subject(approves));
                affected.users.extend(subjects.flat_map(|subject| policy.users_of(subject)));
            }
            let without_approval = offers.iter().filter(|offer| offer.eligibility.rules.approvals == 0);
            self.givers =
                without_approval.flat_map(|it| policy.eligibility_givers(it.eligibility.id)).collect();
            affected.users.extend(&self.givers);
            self.offers = offers;
        }
        affected.users.retain(|user| self.filter.user.is_none_or(|followed| followed == *user));
        affected.users.into_iter().flat_map(|user| self.update_user(user, reached)).collect()
    }

    pub(super) fn into_open_periods(self) -> impl Iterator<Item = ListedPeriod> {
        self.open.into_values().flat_map(BTreeMap::into_values).map(|open| open.listed)
    }

    fn offers_in(&self, policy: &Policy) -> Vec<Arc<Offer>> {
        let scope = self.filter.object().map_or(Scope::Global, Scope::Object);
        if policy.eligibilities().next().is_none() || policy.target(scope).is_none() {
            return Vec::new();
        }
        let has_contents = !matches!(self.filter.places, Places::One(_));
        let inside: Vec<&Eligibility> =
            policy.eligibilities().filter(|it| has_contents && policy.is_within(it.scope, scope)).collect();
        let mut offered: BTreeMap<EligibilityId, BTreeSet<PermissionKey>> = BTreeMap::new();
        for key in policy.permissions().map(|it| it.key).filter(|key| self.filter.follows_key(key)) {
            let has_key = |it: &&Eligibility| {
                policy.role(it.role).is_some_and(|role| role.permissions.iter().any(|item| item.matches(key)))
            };
            let above = policy.eligibilities_reaching(scope, Some(key));
            let applies_above = self.filter.permission.is_some() || policy.permission_applies(key, scope);
            let below =
                inside.iter().copied().filter(has_key).filter(|it| policy.permission_applies(key, it.scope));
            for eligibility in above.into_iter().filter(|_| applies_above).chain(below) {
                offered.entry(eligibility.id).or_default().insert(key.clone());
            }
        }
        let offer = |(id, keys): (EligibilityId, BTreeSet<PermissionKey>)| {
            Some(Arc::new(Offer {
                eligibility: policy.eligibility(id)?.clone(),
                permissions: Vec::from_iter(keys),
            }))
        };
        offered.into_iter().filter_map(offer).collect()
    }

    fn update_user(&mut self, user: UserId, reached: &Reached<'_>) -> Vec<ListedPeriod> {
        let mut held = self.held_by(user, reached.state);
        let mut open = BTreeMap::new();
        let mut ended = Vec::new();
        let is_active = reached.state.policy.active_principal(user).is_some();
        for (holder, mut earlier) in self.open.remove(&user).unwrap_or_default() {
            if held.get(&holder) == Some(&earlier.offer) {
                held.remove(&holder);
                open.insert(holder, earlier);
                continue;
            }
            let period = &mut earlier.listed.period;
            period.ended = cause(user, &earlier.offer, holder, reached);
            period.ended_because =
                Some(if is_active { EndReason::NotSet } else { EndReason::InactiveSubject });
            ended.push(earlier.listed);
        }
        for (holder, offer) in held {
            let listed = begin(user, &offer, holder, reached);
            open.extend(listed.map(|listed| (holder, OpenEligibility { offer, listed })));
        }
        if !open.is_empty() {
            self.open.insert(user, open);
        }
        ended
    }

    fn held_by(&self, user: UserId, state: &AccessState) -> BTreeMap<Holder, Arc<Offer>> {
        let policy = &state.policy;
        let mut held = BTreeMap::new();
        let Some(principal) = policy.active_principal(user) else { return held };
        work::count(self.offers.len() as u64);
        for offer in &self.offers {
            for approves in [false, true] {
                let subject = offer.subject(approves).and_then(|subject| policy.subject_ix(subject));
                let has_ended =
                    || !approves && policy.has_ended_for_giver(&offer.eligibility, user, state.now);
                if subject.is_some_and(|subject| principal.includes(subject)) && !has_ended() {
                    held.insert(Holder { eligibility: offer.eligibility.id, approves }, Arc::clone(offer));
                }
            }
        }
        held
    }
}

fn begin(user: UserId, offer: &Offer, holder: Holder, reached: &Reached<'_>) -> Option<ListedPeriod> {
    let policy = &reached.state.policy;
    let Eligibility { id, role, scope, rules, .. } = &offer.eligibility;
    let group = match offer.subject(holder.approves)? {
        Subject::Group(group) => Some(group),
        Subject::User(_) => None,
    };
    let lets = match rules.approvals {
        _ if holder.approves => EligibleTo::Approve,
        _ if rules.break_glass => EligibleTo::BreakGlass,
        0 => EligibleTo::Escalate,
        _ => EligibleTo::Request,
    };
    let eligibility = PeriodEligibility {
        id: *id,
        lets,
        group: group.and_then(|group| Named::group(policy, group)),
        role: Named::role(policy, *role)?,
        object: NamedObject::of(policy, *scope),
        origin: policy.origin_of_eligibility(*id)?,
    };
    let membership =
        |group| Some(PeriodMembership { group, origin: policy.origin_of_membership(group, user)? });
    let period = Period {
        user,
        object: eligibility.object.clone(),
        permissions: offer.permissions.clone(),
        began: cause(user, offer, holder, reached),
        ended: None,
        ended_because: None,
        through: Vec::new(),
        through_more: false,
        memberships: Vec::from_iter(group.and_then(membership)),
        partial: false,
        clock_corrected: false,
        eligibility: Some(Arc::new(eligibility)),
    };
    let position = RowPosition { place: 0, permission: u32::MAX, user: policy.user_ix(user)?.0 };
    Some(ListedPeriod { position, first_step: reached.step_number, period })
}

fn cause(user: UserId, offer: &Offer, holder: Holder, reached: &Reached<'_>) -> Option<Arc<PeriodCause>> {
    let command = reached.command?;
    let command = describe(command, reached.state, deciding_event(user, offer, holder, command));
    Some(Arc::new(PeriodCause { command, ..cause_at(reached.state, reached.corrections) }))
}

/// Returns the event that is closest to the user: one about their account, then their membership, then the offer.
fn deciding_event(user: UserId, offer: &Offer, holder: Holder, command: &LoggedCommand) -> Option<Offset> {
    let is_own =
        |group, member| member == user && offer.subject(holder.approves) == Some(Subject::Group(group));
    let distance = |event: &Event| match event.area() {
        Area::User(UserEvent::ProfileChanged(e)) if e.user == user => Some(4),
        Area::User(UserEvent::SuspendedAgain(_) | UserEvent::Offboarded(_) | UserEvent::HandedOver(_)) => {
            None
        }
        Area::User(event) if event.user() == user => Some(0),
        Area::Group(GroupEvent::MemberAdded(e)) if is_own(e.group, e.user) => Some(1),
        Area::Group(GroupEvent::MemberRemoved(e)) if is_own(e.group, e.user) => Some(1),
        Area::Escalation(EscalationEvent::EligibilityGiven(e)) if e.eligibility.id == holder.eligibility => {
            Some(2)
        }
        Area::Escalation(EscalationEvent::EligibilityWithdrawn(e)) if e.eligibility == holder.eligibility => {
            Some(2)
        }
        Area::Role(_) | Area::Catalog(_) | Area::Object(_) => Some(3),
        Area::Grant(_) | Area::Group(_) | Area::Ceiling(_) => Some(5),
        _ => None,
    };
    let candidates = command.events.iter().filter_map(|(meta, event)| Some((distance(event)?, meta.offset)));
    candidates.min().map(|(_, offset)| offset)
}
