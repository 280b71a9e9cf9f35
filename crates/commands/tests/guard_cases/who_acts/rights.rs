//! What each account has, from the naive model and a plain list of eligibilities. These worlds have no denies.

use super::humans::{Actor, Secret};
use crate::fixture::key;
use charter_events::{
    Affects, ChildTypes, Content, Eligibility, EligibilityId, EscalationId, Event, Pattern, RoleId, Scope,
    Subject, Timestamp, UserId,
};
use charter_testkit::{
    ids,
    model::{self, Coverage, Missing},
};
use std::{collections::BTreeMap, rc::Rc};

const PRIVILEGED_RESOURCES: [&str; 9] =
    ["agent", "backup", "clock", "escalation", "grant", "group", "module", "role", "user"];

#[derive(Clone)]
pub(super) struct GivenEligibility {
    pub(super) eligibility: Eligibility,
    /// What its giver had signed in with.
    pub(super) given_with: Secret,
}

#[derive(Clone)]
pub(super) struct Rights {
    pub(super) model: Rc<model::World>,
    pub(super) eligibilities: BTreeMap<EligibilityId, GivenEligibility>,
    /// What the requester of each escalation had signed in with.
    pub(super) requests: BTreeMap<EscalationId, Secret>,
    now: Timestamp,
    trusted: Vec<UserId>,
    pub(super) privileged: Vec<UserId>,
}

impl Rights {
    pub(super) fn of(log: &[Event], now: Timestamp) -> Self {
        let mut rights = Self {
            model: Rc::new(model::World::of(log)),
            eligibilities: BTreeMap::new(),
            requests: BTreeMap::new(),
            now,
            trusted: Vec::new(),
            privileged: Vec::new(),
        };
        rights.classify_at(now);
        rights
    }

    pub(super) fn apply(&mut self, actor: &Actor, events: &[Event], now: Timestamp) {
        for event in events {
            Rc::make_mut(&mut self.model).apply(event);
            match event {
                Event::EligibilityGiven(e) => {
                    let given =
                        GivenEligibility { eligibility: e.eligibility.clone(), given_with: actor.secret };
                    self.eligibilities.insert(e.eligibility.id, given);
                }
                Event::EligibilityWithdrawn(e) => drop(self.eligibilities.remove(&e.eligibility)),
                Event::EscalationRequested(e) => drop(self.requests.insert(e.escalation, actor.secret)),
                _ => {}
            }
        }
        self.classify_at(now);
    }

    pub(super) fn classify_at(&mut self, now: Timestamp) {
        self.now = now;
        let vouch = key("core.user.vouch");
        let mut trusted = Vec::new();
        let mut privileged = Vec::new();
        for grant in self.platform_grants() {
            let patterns = self.patterns(&grant.content);
            if patterns.iter().any(is_privileged_pattern) {
                privileged.extend(self.users_of(grant.subject));
            }
            if grant.expires_at.is_none() && patterns.iter().any(|pattern| pattern.matches(&vouch)) {
                trusted.extend(
                    self.users_of(grant.subject).into_iter().filter(|user| self.model.is_active(*user)),
                );
            }
        }
        for GivenEligibility { eligibility, .. } in self.eligibilities.values() {
            let patterns = self.patterns(&Content::Role(eligibility.role));
            if eligibility.scope == Scope::Global && patterns.iter().any(is_privileged_pattern) {
                let subjects =
                    eligibility.rules.approvers.map(Subject::Group).into_iter().chain([eligibility.subject]);
                privileged.extend(subjects.flat_map(|subject| self.users_of(subject)));
            }
        }
        self.trusted = trusted;
        self.privileged = privileged;
    }

    pub(super) fn is_trusted(&self, user: UserId) -> bool {
        self.trusted.contains(&user)
    }

    pub(super) fn is_permanent_administrator(&self, user: UserId) -> bool {
        self.holds_for_good(user, ids::role("administrator"), Scope::Global)
    }

    pub(super) fn is_privileged(&self, user: UserId) -> bool {
        self.privileged.contains(&user)
    }

    pub(super) fn edits_users(&self, user: UserId) -> bool {
        let edit = key("core.user.edit");
        let own = self.platform_grants().filter(|grant| self.users_of(grant.subject).contains(&user));
        own.flat_map(|grant| self.patterns(&grant.content)).any(|pattern| pattern.matches(&edit))
    }

    pub(super) fn holds_for_good(&self, user: UserId, role: RoleId, scope: Scope) -> bool {
        let coverage = Coverage { scope, affects: Affects::All, child_types: ChildTypes::All };
        let patterns = self.patterns(&Content::Role(role));
        self.model.missing_until(user, &patterns, coverage, None, self.now) == Missing::Nothing
    }

    pub(super) fn users_of(&self, subject: Subject) -> Vec<UserId> {
        match subject {
            Subject::User(user) => vec![user],
            Subject::Group(id) => self
                .model
                .groups
                .iter()
                .filter(|group| group.id == id)
                .flat_map(|group| group.members.clone())
                .collect(),
        }
    }

    fn platform_grants(&self) -> impl Iterator<Item = &model::Grant> {
        let lasting =
            self.model.grants.iter().filter(|grant| grant.expires_at.is_none_or(|end| self.now < end));
        lasting.filter(|grant| grant.scope == Scope::Global)
    }

    fn patterns(&self, content: &Content) -> Vec<Pattern> {
        match content {
            Content::Keys(keys) => keys.iter().cloned().map(Pattern::from).collect(),
            Content::Role(id) => self
                .model
                .roles
                .iter()
                .filter(|role| role.id == *id)
                .flat_map(|role| role.permissions.clone())
                .collect(),
        }
    }
}

pub(crate) fn is_privileged_pattern(pattern: &Pattern) -> bool {
    match pattern.as_str().split('.').collect::<Vec<_>>()[..] {
        ["*"] | ["core", "*"] => true,
        ["core", resource, action] => PRIVILEGED_RESOURCES.contains(&resource) && action != "read",
        _ => false,
    }
}
