//! Proposes commands that bring the restored state closer to the state after the left-out events. The proposals come
//! from comparing the two states, and never from single events. The module `taking` decides which proposals are safe.

use super::differences::{Difference, is_usable, stricter_rules};
use charter_commands::{
    AddMember, ChangeIntegration, ChangePassword, ChangeRole, Command, DeleteObject, GiveEligibility,
    IssueGrant, MoveObject, RemoveMember, RenameObject, RevokeAgent, RevokeGrant, RevokeToken, SetCeiling,
    SetInheritance, SuspendUser, WithdrawEligibility,
};
use charter_events::{CeilingSet, Content, Effect, GroupId, Pattern, PermissionKey, Reach, Subject, UserId};
use charter_policy::{ContentView, GrantView, Policy, RoleView};
use std::cmp::Reverse;
use uuid::Uuid;

/// What has to be shown before a proposal is used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Risk {
    /// It takes only what the other state lacks.
    None,
    /// It gives nothing, but may take what both states allow.
    MayTakeTooMuch,
    /// It may also give access, for example by ending a deny.
    MayGive,
    /// It may give access, and is worth that risk only if it takes access away.
    MayGiveAndIsOptional,
}

/// Commands that are used together or not at all.
#[derive(Debug, Clone)]
pub(super) struct Candidate {
    pub(super) commands: Vec<Command>,
    pub(super) risk: Risk,
    /// The ids of what it changes, by which a report finds the left-out event that it stands for.
    pub(super) ids: Vec<Uuid>,
}

impl Candidate {
    fn new(command: impl Into<Command>, risk: Risk, ids: &[Uuid]) -> Self {
        Self { commands: vec![command.into()], risk, ids: ids.to_vec() }
    }
}

/// The restored state, and the state after the left-out events.
#[derive(Clone, Copy)]
pub(super) struct States<'a> {
    pub(super) restored: &'a Policy,
    pub(super) lost: &'a Policy,
}

impl States<'_> {
    pub(super) fn candidates(self, differences: &[Difference]) -> Vec<Candidate> {
        let mut all: Vec<_> =
            differences.iter().filter_map(|difference| self.of_difference(difference)).collect();
        all.extend(self.of_passwords());
        all.extend(self.of_deletions());
        all.extend(self.of_grants());
        all.extend(self.of_ceilings());
        all.extend(self.restored.roles().filter_map(|role| self.of_role(role)));
        all.extend(self.of_memberships());
        all.extend(self.of_placements());
        all.extend(self.of_eligibilities());
        all
    }

    fn of_difference(self, difference: &Difference) -> Option<Candidate> {
        Some(match difference {
            // An erasure can't be undone, so a deleted account is only suspended.
            Difference::Account(user) | Difference::LiftableSuspension(user) => {
                Candidate::new(SuspendUser { user: *user }, Risk::None, &[user.as_uuid()])
            }
            Difference::Token(token) => {
                Candidate::new(RevokeToken { token: *token }, Risk::None, &[token.as_uuid()])
            }
            Difference::Agent(agent) => {
                Candidate::new(RevokeAgent { agent: *agent, remove: false }, Risk::None, &[agent.as_uuid()])
            }
            Difference::ReusedId(object) => {
                let command = RenameObject { object: *object, name: None, external_id: Some(None) };
                Candidate::new(command, Risk::None, &[object.as_uuid()])
            }
            Difference::EscalationRules(id) => {
                let own = self.restored.eligibility(*id)?;
                let mut others = self
                    .lost
                    .eligibilities_at(own.scope)
                    .filter(|it| it.subject == own.subject && it.role == own.role);
                let rules = others.find_map(|other| stricter_rules(&own.rules, &other.rules))?;
                let command =
                    GiveEligibility { subject: own.subject, role: own.role, scope: own.scope, rules };
                Candidate::new(command, Risk::MayGive, &[own.role.as_uuid(), subject_id(own.subject)])
            }
            Difference::Application(name) => {
                let own = self.restored.integration(name.as_str())?;
                let other = self.lost.integration_of_service(own.service)?;
                let shared =
                    own.acts_for.iter().copied().filter(|group| other.acts_for.contains(group)).collect();
                let command = ChangeIntegration {
                    name: name.clone(),
                    max_age_seconds: None,
                    acts_for: Some(shared),
                    quota: None,
                };
                Candidate::new(command, Risk::None, &[own.service.as_uuid()])
            }
            // Access and memberships are compared below. Only a forged event may be behind the other differences, and
            // following such an event would open an account or end what a user has asked for.
            Difference::Access(_)
            | Difference::Membership { .. }
            | Difference::Profile(_)
            | Difference::NoFactor(_)
            | Difference::OpenRequest(_)
            | Difference::UnknownObject(_)
            | Difference::Module(_) => return None,
        })
    }

    fn of_passwords(self) -> Vec<Candidate> {
        let has_lost_it =
            |user: UserId| self.lost.user(user).is_some_and(|it| is_usable(it.status) && !it.has_password);
        let users = self.restored.users().filter(|user| user.has_password && has_lost_it(user.id));
        let removal = |user| ChangePassword { user, has_password: false };
        users.map(|user| Candidate::new(removal(user.id), Risk::None, &[user.id.as_uuid()])).collect()
    }

    /// A container can only be deleted after its contents.
    fn of_deletions(self) -> Vec<Candidate> {
        let mut deleted: Vec<_> =
            self.restored.objects().map(|it| it.id).filter(|id| self.lost.object(*id).is_none()).collect();
        deleted.sort_by_key(|object| Reverse(self.restored.depth(*object)));
        deleted
            .into_iter()
            .map(|object| Candidate::new(DeleteObject { object }, Risk::None, &[object.as_uuid()]))
            .collect()
    }

    fn of_grants(self) -> Vec<Candidate> {
        let is_ended_allow =
            |grant: &GrantView<'_>| grant.effect == Effect::Allow && self.lost.grant(grant.id).is_none();
        let mut all: Vec<_> =
            self.restored.grants().filter(is_ended_allow).map(|grant| self.narrowing_of(&grant)).collect();
        for deny in
            self.lost.grants().filter(|it| it.effect == Effect::Deny && self.restored.grant(it.id).is_none())
        {
            all.push(Candidate::new(issuing(&deny), Risk::MayTakeTooMuch, &[deny.id.as_uuid()]));
        }
        all
    }

    /// Revokes a grant, and keeps the part of it that the grants which have replaced it allow too.
    fn narrowing_of(self, grant: &GrantView<'_>) -> Candidate {
        let mut candidate =
            Candidate::new(RevokeGrant { grant: grant.id }, Risk::MayTakeTooMuch, &[grant.id.as_uuid()]);
        let successors = self.lost.grants_at_for(grant.scope, grant.subject);
        for successor in
            successors.filter(|it| it.effect == Effect::Allow && self.restored.grant(it.id).is_none())
        {
            if let Some(shared) = self.shared_part(grant, &successor) {
                candidate.commands.push(shared.into());
                candidate.risk = Risk::MayGiveAndIsOptional;
            }
        }
        candidate
    }

    fn shared_part(self, grant: &GrantView<'_>, successor: &GrantView<'_>) -> Option<IssueGrant> {
        let mut own = keys_in(self.restored, &self.restored.grant_content(grant.id));
        own.retain(|key| self.restored.permission_applies(key, grant.scope));
        let other = keys_in(self.lost, &self.lost.grant_content(successor.id));
        let shared: Vec<PermissionKey> = own.iter().filter(|key| other.contains(key)).cloned().collect();
        let reach = match (grant.reach, successor.reach) {
            (own, other) if own == other => own,
            (Reach::ALL, narrower) | (narrower, Reach::ALL) => narrower,
            _ => return None,
        };
        let not_before = grant.not_before.max(successor.not_before);
        let expires_at = grant.expires_at.into_iter().chain(successor.expires_at).min();
        if shared.is_empty() || not_before.zip(expires_at).is_some_and(|(start, end)| end <= start) {
            return None;
        }
        let whole = issuing(grant);
        let content = if shared == own { whole.content.clone() } else { Content::Keys(shared) };
        Some(IssueGrant {
            content,
            not_before,
            expires_at,
            affects: reach.affects,
            child_types: reach.child_types,
            ..whole
        })
    }

    /// A changed ceiling gets the terms of both states together, so that it caps no less than before.
    fn of_ceilings(self) -> Vec<Candidate> {
        let mut all = Vec::new();
        for CeilingSet { ceiling, scope, slug, mut permissions, mut binds, mut excepts, .. } in
            self.lost.ceilings()
        {
            if let Some(own) = self.restored.ceiling_by_slug(scope, &slug) {
                permissions = union(own.permissions.clone(), permissions);
                binds = union(own.binds.clone(), binds);
                excepts = own.excepts.iter().copied().filter(|group| excepts.contains(group)).collect();
                if permissions == own.permissions && binds == own.binds && excepts == own.excepts {
                    continue;
                }
            }
            let command = SetCeiling { scope, slug, permissions, binds, excepts };
            all.push(Candidate::new(command, Risk::MayTakeTooMuch, &[ceiling.as_uuid()]));
        }
        all
    }

    fn of_role(self, role: RoleView<'_>) -> Option<Candidate> {
        let kept = self.lost.role(role.id)?.permissions;
        let is_kept = |own: &Pattern| kept.iter().any(|other| other.covers(own));
        let remove: Vec<Pattern> = role.permissions.iter().filter(|own| !is_kept(own)).cloned().collect();
        let replaces_wildcard = |other: &&Pattern| {
            !role.permissions.contains(other) && remove.iter().any(|own| own.covers(other))
        };
        let add = kept.iter().filter(replaces_wildcard).cloned().collect();
        let is_narrowed = !remove.is_empty();
        is_narrowed.then(|| {
            Candidate::new(
                ChangeRole { role: role.id, name: None, add, remove },
                Risk::MayGive,
                &[role.id.as_uuid()],
            )
        })
    }

    fn of_memberships(self) -> Vec<Candidate> {
        let mut all = Vec::new();
        for group in self.restored.groups().filter(|group| !group.is_built_in).map(|group| group.id) {
            let ids = |user: UserId| [group.as_uuid(), user.as_uuid()];
            for user in self.restored.members(group).filter(|user| !self.lost.is_member(group, *user)) {
                all.push(Candidate::new(RemoveMember { group, user }, Risk::MayGive, &ids(user)));
            }
            if !self.may_give_more_later(group) {
                for user in self.lost.members(group).filter(|user| !self.restored.is_member(group, *user)) {
                    all.push(Candidate::new(
                        AddMember { group, user },
                        Risk::MayGiveAndIsOptional,
                        &ids(user),
                    ));
                }
            }
        }
        all
    }

    /// Whether a membership can do anything but restrict its user, by a deny or a ceiling.
    fn may_give_more_later(self, group: GroupId) -> bool {
        let policy = self.restored;
        policy.grants_of(Subject::Group(group)).any(|grant| grant.effect == Effect::Allow)
            || policy.ceilings_excepting(group).next().is_some()
            || policy.eligibilities_naming(group.as_uuid()).next().is_some()
            || policy.integrations().any(|integration| integration.acts_for.contains(&group))
    }

    fn of_placements(self) -> Vec<Candidate> {
        let mut all = Vec::new();
        for own in self.restored.objects() {
            let Some(other) = self.lost.object(own.id) else { continue };
            let ids = [own.id.as_uuid()];
            if own.inherits != other.inherits {
                let risk = if other.inherits { Risk::MayGiveAndIsOptional } else { Risk::MayGive };
                all.push(Candidate::new(
                    SetInheritance { object: own.id, inherits: other.inherits },
                    risk,
                    &ids,
                ));
            }
            if own.parent != other.parent {
                all.push(Candidate::new(
                    MoveObject { object: own.id, parent: other.parent },
                    Risk::MayGiveAndIsOptional,
                    &ids,
                ));
            }
        }
        all
    }

    fn of_eligibilities(self) -> Vec<Candidate> {
        let withdrawn = self.restored.eligibilities().filter(|it| self.lost.eligibility(it.id).is_none());
        let withdrawal = |eligibility| WithdrawEligibility { eligibility };
        withdrawn
            .map(|it| Candidate::new(withdrawal(it.id), Risk::MayTakeTooMuch, &[it.id.as_uuid()]))
            .collect()
    }
}

fn issuing(grant: &GrantView<'_>) -> IssueGrant {
    let content = match &grant.content {
        ContentView::Role(role) => Content::Role(*role),
        ContentView::Keys(keys) => Content::Keys(keys.iter().map(|key| (*key).clone()).collect()),
    };
    let GrantView { subject, scope, effect, not_before, expires_at, reach, .. } = *grant;
    IssueGrant {
        subject,
        content,
        scope,
        effect,
        not_before,
        expires_at,
        affects: reach.affects,
        child_types: reach.child_types,
    }
}

fn keys_in(policy: &Policy, patterns: &[Pattern]) -> Vec<PermissionKey> {
    let all = policy.permissions().map(|permission| permission.key);
    all.filter(|key| patterns.iter().any(|pattern| pattern.matches(key))).cloned().collect()
}

/// `None` stands for all permissions or all users.
fn union<T: PartialEq>(own: Option<Vec<T>>, other: Option<Vec<T>>) -> Option<Vec<T>> {
    let mut all = own?;
    for item in other? {
        if !all.contains(&item) {
            all.push(item);
        }
    }
    Some(all)
}

const fn subject_id(subject: Subject) -> Uuid {
    match subject {
        Subject::User(user) => user.as_uuid(),
        Subject::Group(group) => group.as_uuid(),
    }
}
