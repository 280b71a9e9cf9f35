//! Finds what one state allows beyond another state and what no check shows: ways into accounts, the terms of
//! escalations, and the ids by which applications name objects.

use super::region::Region;
use charter_events::{
    AgentId, Effect, EligibilityId, EscalationId, EscalationRules, GroupId, Namespace, ObjectId, Scope,
    Timestamp, TokenId, UserId,
};
use charter_policy::{Agent, ObjectView, Policy, UserStatus, UserView};

/// Something that one state allows, and that another state does not allow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Difference {
    Access(Region),
    /// The account can be used, or can be opened by an invitation.
    Account(UserId),
    /// One directory can reactivate the account by itself.
    LiftableSuspension(UserId),
    /// The account has other names, another address or another identity at a provider.
    Profile(UserId),
    /// The account needs no second factor.
    NoFactor(UserId),
    Token(TokenId),
    EscalationRules(EligibilityId),
    /// The user may approve escalations, or an application may act for the user.
    Membership {
        group: GroupId,
        user: UserId,
    },
    OpenRequest(EscalationId),
    /// The object has an external id that names another object in the other state.
    ReusedId(ObjectId),
    /// Only the other state knows the object, and restricts it. Here, filters and checks go by its container.
    UnknownObject(ObjectId),
    Application(Namespace),
    Agent(AgentId),
    Module(Namespace),
}

/// Returns what `having` allows and `lacking` does not allow, apart from access.
pub(super) fn beside_access(lacking: &Policy, having: &Policy, now: Timestamp) -> Vec<Difference> {
    let mut found = Vec::new();
    for user in having.users().filter(|user| user.status != UserStatus::Erased) {
        found.extend(of_account(lacking, having, user, now));
    }
    found.extend(of_escalations(lacking, having, now));
    found.extend(lacking.objects().filter_map(|object| of_object(lacking, having, object)));
    for application in having.integrations().filter(|it| !it.is_being_removed) {
        let other = lacking.integration_of_service(application.service).filter(|it| !it.is_being_removed);
        if other.is_none_or(|other| application.acts_for.iter().any(|group| !other.acts_for.contains(group)))
        {
            found.push(Difference::Application(application.name.clone()));
        }
    }
    found.extend(of_trusted_groups(lacking, having));
    let agents = having.agents().filter(|agent| admits_more(lacking.agent(agent.id), agent));
    found.extend(agents.map(|agent| Difference::Agent(agent.id)));
    for (name, module) in having.modules() {
        if lacking.module(name.as_str()).is_none_or(|other| other.release != module.release) {
            found.push(Difference::Module(name.clone()));
        }
    }
    found
}

pub(super) const fn is_usable(status: UserStatus) -> bool {
    matches!(status, UserStatus::Active | UserStatus::Invited)
}

fn of_account(lacking: &Policy, having: &Policy, user: UserView<'_>, now: Timestamp) -> Vec<Difference> {
    let id = user.id;
    let Some(other) = lacking.user(id).filter(|other| other.status != UserStatus::Erased) else {
        // A suspended account counts too, because an administrator could take it for an ordinary leaver.
        return vec![Difference::Account(id)];
    };
    let mut found = Vec::new();
    let is_closed_there = is_usable(user.status) && other.status != UserStatus::Active;
    if other.status != user.status && (is_closed_there || other.status == UserStatus::AwaitingDeletion) {
        found.push(Difference::Account(id));
    }
    let lifter = |policy: &Policy| policy.suspended_only_by(id).or(policy.deleted_only_by(id));
    if !is_usable(user.status)
        && !is_usable(other.status)
        && lifter(having).is_some()
        && lifter(lacking).is_none()
    {
        found.push(Difference::LiftableSuspension(id));
    }
    if user.profile != other.profile {
        found.push(Difference::Profile(id));
    }
    if lacking.has_factor(id) && !having.has_factor(id) {
        found.push(Difference::NoFactor(id));
    }
    let valid = having.tokens_of(id).filter(|token| token.expires_at.is_none_or(|end| now < end));
    found.extend(
        valid.filter(|token| lacking.token(token.id).is_none()).map(|token| Difference::Token(token.id)),
    );
    found
}

fn of_escalations(lacking: &Policy, having: &Policy, now: Timestamp) -> Vec<Difference> {
    let mut found = Vec::new();
    for eligibility in having.eligibilities() {
        let others = lacking.eligibilities_at(eligibility.scope);
        let mut others =
            others.filter(|it| it.subject == eligibility.subject && it.role == eligibility.role).peekable();
        let allows_as_much = |other: &EscalationRules| {
            stricter_rules(&eligibility.rules, other).as_ref() == Some(&eligibility.rules)
        };
        if others.peek().is_some() && !others.any(|other| allows_as_much(&other.rules)) {
            found.push(Difference::EscalationRules(eligibility.id));
        }
    }
    let is_open = |policy: &Policy, id| policy.escalation(id).is_some_and(|it| it.state(now).is_open());
    for escalation in having.unfinished_escalations().filter(|it| it.activation.is_none()) {
        let has_more_approvals = lacking
            .escalation(escalation.id)
            .is_some_and(|it| it.approvals.len() < escalation.approvals.len());
        if is_open(having, escalation.id) && (!is_open(lacking, escalation.id) || has_more_approvals) {
            found.push(Difference::OpenRequest(escalation.id));
        }
    }
    found
}

/// Returns the rules that allow a request only if both given rules allow it. Returns `None` if no rules express that.
pub(super) fn stricter_rules(first: &EscalationRules, second: &EscalationRules) -> Option<EscalationRules> {
    let approving = if first.approvals == 0 && second.approvals > 0 { second } else { first };
    let has_other_approvers =
        first.approvals > 0 && second.approvals > 0 && first.approvers != second.approvers;
    let has_other_pattern =
        first.reason_pattern.as_ref().zip(second.reason_pattern.as_ref()).is_some_and(|(a, b)| a != b);
    if has_other_approvers || has_other_pattern || first.break_glass != second.break_glass {
        return None;
    }
    Some(EscalationRules {
        max_seconds: first.max_seconds.min(second.max_seconds),
        reason_pattern: first.reason_pattern.clone().or_else(|| second.reason_pattern.clone()),
        ticket_required: first.ticket_required || second.ticket_required,
        approvers: approving.approvers,
        approvals: first.approvals.max(second.approvals),
        denials: first.denials.min(second.denials),
        pending_seconds: first.pending_seconds.min(second.pending_seconds),
        activation_seconds: approving.activation_seconds,
        cooldown_seconds: first.cooldown_seconds.max(second.cooldown_seconds),
        extensions: first.extensions.min(second.extensions),
        break_glass: first.break_glass,
        requires_proof: first.requires_proof || second.requires_proof,
    })
}

fn of_object(lacking: &Policy, having: &Policy, object: ObjectView<'_>) -> Option<Difference> {
    let external_id = object.external_id?;
    match having.object_by_external_id(object.object_type.as_str(), external_id.as_str()) {
        Some(namesake) if namesake == object.id => None,
        Some(namesake) => Some(Difference::ReusedId(namesake)),
        None => {
            let scope = Scope::Object(object.id);
            let is_restricted =
                !object.inherits || lacking.grants_at(scope).any(|grant| grant.effect == Effect::Deny);
            let is_in_known_container = object.parent.is_none_or(|parent| having.object(parent).is_some());
            (is_restricted && is_in_known_container).then_some(Difference::UnknownObject(object.id))
        }
    }
}

fn of_trusted_groups(lacking: &Policy, having: &Policy) -> Vec<Difference> {
    let approvers = having.eligibilities().filter_map(|eligibility| eligibility.rules.approvers);
    let mut groups: Vec<GroupId> =
        approvers.chain(having.integrations().flat_map(|it| it.acts_for.clone())).collect();
    groups.sort_unstable();
    groups.dedup();
    groups.retain(|group| having.built_in_group(*group).is_none());
    let of_group = |group: GroupId| {
        let additional = having.members(group).filter(move |user| !lacking.is_member(group, *user));
        additional.map(move |user| Difference::Membership { group, user })
    };
    groups.into_iter().flat_map(of_group).collect()
}

fn admits_more(other: Option<&Agent>, agent: &Agent) -> bool {
    let has_other_token = agent.token.is_some() && other.is_none_or(|other| other.token != agent.token);
    let has_other_certificate = agent.credential.as_ref().is_some_and(|own| {
        other
            .and_then(|other| other.credential.as_ref())
            .is_none_or(|other| other.certificate != own.certificate)
    });
    has_other_token || has_other_certificate
}
