//! An oracle for what is no grant and still opens something: eligibilities, approvals, modules, nodes, jobs, deploys
//! and ways into accounts. It uses the naive model and the events, never the policy.

use super::{all_people, clusters, features, gain_oracle::AcceptedCommand, turns::Turn};
use crate::fixture::{key, patterns};
use charter_commands::Command;
use charter_events::{
    AgentJobQueued, Area, Eligibility, EligibilityId, EscalationActivated, EscalationId, EscalationRequest,
    Event, GrantId, GroupId, JobId, ObjectId, Pattern, RoleId, Scope, Subject, TokenId, UserId,
};
use charter_testkit::model::{Coverage, Missing, World};
use std::collections::{BTreeMap, BTreeSet};

struct GivenEligibility {
    eligibility: Eligibility,
    giver: Option<UserId>,
}

struct Request {
    request: EscalationRequest,
    approvers: BTreeSet<UserId>,
}

#[derive(Default)]
pub(super) struct Features {
    eligibilities: BTreeMap<EligibilityId, GivenEligibility>,
    requests: BTreeMap<EscalationId, Request>,
    /// The grants of escalations below their eligibility, each with the scope of that.
    below_folders: BTreeMap<GrantId, Scope>,
    /// The token that each job was queued with.
    job_tokens: BTreeMap<JobId, TokenId>,
    jobs: BTreeMap<JobId, AgentJobQueued>,
    revoked_tokens: BTreeSet<TokenId>,
}

impl Features {
    /// Records an accepted command, and describes the first event that its caller must not have caused.
    pub(super) fn violation(&mut self, turn: &Turn, act: &AcceptedCommand<'_>) -> Option<String> {
        let of_event = act.events.iter().find_map(|event| {
            let is_right = self.escalation_is_right(turn, act, event)
                && self.is_permitted(act, event)
                && all_people::keeps_its_rules(act, event)
                && clusters::may_cause(act, event)
                && self.cancellation_is_right(turn, act);
            self.note(turn, event);
            (!is_right).then(|| format!("{:?} must not cause `{}`", turn.person, event.type_name()))
        });
        let exceeds =
            self.below_folders.iter().any(|(grant, folder)| clusters::exceeds_folder(act, *grant, *folder));
        of_event
            .or_else(|| exceeds.then(|| "an escalation gives more than it would on its folder".to_owned()))
    }

    fn folder_above(&self, escalation: EscalationId) -> Option<Scope> {
        let request = &self.requests.get(&escalation)?.request;
        let scope = self.eligibilities.get(&request.eligibility)?.eligibility.scope;
        (scope != request.scope).then_some(scope)
    }

    fn note(&mut self, turn: &Turn, event: &Event) {
        match event {
            Event::EligibilityGiven(e) => {
                let given =
                    GivenEligibility { eligibility: e.eligibility.clone(), giver: turn.caller.user() };
                self.eligibilities.insert(e.eligibility.id, given);
            }
            Event::EligibilityWithdrawn(e) => drop(self.eligibilities.remove(&e.eligibility)),
            Event::EscalationRequested(e) => {
                self.requests
                    .insert(e.escalation, Request { request: e.request.clone(), approvers: BTreeSet::new() });
            }
            Event::EscalationApproved(e) => {
                self.requests.entry(e.escalation).and_modify(|it| it.approvers.extend([e.by]));
            }
            Event::EscalationActivated(e) => {
                self.below_folders.extend(self.folder_above(e.escalation).map(|folder| (e.grant, folder)));
            }
            Event::AgentJobQueued(e) => {
                self.jobs.insert(e.job, e.clone());
                self.job_tokens.extend(turn.caller.token().map(|token| (e.job, token)));
            }
            Event::CredentialTokenRevoked(e) => self.revoked_tokens.extend([e.token]),
            _ => {}
        }
    }

    fn escalation_is_right(&self, turn: &Turn, act: &AcceptedCommand<'_>, event: &Event) -> bool {
        let all = || self.eligibilities.values().map(|given| &given.eligibility);
        let caller_holds = |content: &[Pattern], scope| {
            act.caller.user().is_none_or(|caller| holds_permanently(act, caller, content, scope))
        };
        match event {
            Event::EligibilityGiven(e) => {
                caller_holds(content(act.before, e.eligibility.role), e.eligibility.scope)
            }
            Event::GroupMemberAdded(e) => all().filter(|it| names_group(it, e.group)).all(|it| {
                let id = it.id.as_uuid();
                let is_trusted = act.caller.user() != Some(e.user)
                    && !act.origins.given_from_above.contains(&id)
                    && act.trusts_caller(id, it.scope, e.group);
                is_trusted
                    || caller_holds(
                        content(act.before, it.role),
                        or_home(it.scope, act.after.group_homes.get(&e.group)),
                    )
            }),
            Event::RolePermissionsChanged(e) => all()
                .filter(|it| it.role == e.role)
                .all(|it| caller_holds(&e.added, or_home(it.scope, act.after.role_homes.get(&e.role)))),
            Event::EscalationApproved(e) => {
                self.requests.get(&e.escalation).is_some_and(|Request { request, .. }| {
                    let has_nothing_to_gain = || {
                        holds_permanently(act, request.user, content(act.before, request.role), request.scope)
                    };
                    e.by != request.user && (turn.person != Some(request.user) || has_nothing_to_gain())
                })
            }
            Event::EscalationActivated(e) => self.activation_is_right(act, e),
            _ => true,
        }
    }

    fn activation_is_right(&self, act: &AcceptedCommand<'_>, activated: &EscalationActivated) -> bool {
        let Some(Request { request, approvers }) = self.requests.get(&activated.escalation) else {
            return false;
        };
        let Some(given) = self.eligibilities.get(&request.eligibility) else { return false };
        let is_eligible = match given.eligibility.subject {
            Subject::User(user) => user == request.user,
            Subject::Group(id) => {
                act.before.groups.iter().any(|group| group.id == id && group.members.contains(&request.user))
            }
        };
        let is_way_back = request.rules.approvals == 0
            && given.giver == Some(request.user)
            && !holds_permanently(
                act,
                request.user,
                content(act.before, request.role),
                given.eligibility.scope,
            );
        is_eligible
            && !is_way_back
            && approvers.len() >= request.rules.approvals as usize
            && activated.expires_at <= act.now.plus_seconds(request.rules.max_seconds)
    }

    fn cancellation_is_right(&self, turn: &Turn, act: &AcceptedCommand<'_>) -> bool {
        let (Command::CancelJob(cancel), Some(caller)) = (&turn.command, act.caller.user()) else {
            return true;
        };
        let has =
            |permission: &str, scope| act.before.check(caller, &key(permission), scope, act.now).allowed;
        self.jobs.get(&cancel.job).is_some_and(|job| {
            let object = Scope::Object(job.order.object);
            job.requested_by == Some(caller)
                || has("core.agent.revoke", Scope::Global)
                || ["srv.server.manage", "core.folder.manage", "core.app.manage"]
                    .iter()
                    .any(|it| has(it, object))
        })
    }

    fn is_permitted(&self, act: &AcceptedCommand<'_>, event: &Event) -> bool {
        if let Event::AgentJobStarted(e) = event {
            return self.job_tokens.get(&e.job).is_none_or(|token| !self.revoked_tokens.contains(token));
        }
        let Some(caller) = act.caller.user() else { return true };
        if let Area::Feature(event) = event.area() {
            return features::may_cause(act, caller, event);
        }
        let has_permanently = |item: &str| act.has_permanently(caller, item);
        match event {
            Event::UserInvited(_) => has_permanently("core.user.create"),
            Event::UserReactivated(_) => has_permanently("core.user.suspend"),
            Event::CredentialPasswordChanged(e) if e.has_password && e.user != caller => {
                has_permanently("core.user.edit") || has_permanently("core.user.create")
            }
            _ => true,
        }
    }
}

/// The managers of a home hold what they give on the home.
fn or_home(scope: Scope, home: Option<&ObjectId>) -> Scope {
    home.map_or(scope, |home| Scope::Object(*home))
}

fn names_group(eligibility: &Eligibility, group: GroupId) -> bool {
    eligibility.subject == Subject::Group(group) || eligibility.rules.approvers == Some(group)
}

fn content(world: &World, id: RoleId) -> &[Pattern] {
    world.roles.iter().find(|role| role.id == id).map_or(&[], |role| &role.permissions)
}

fn holds_permanently(act: &AcceptedCommand<'_>, user: UserId, content: &[Pattern], scope: Scope) -> bool {
    act.holds_content(user, content, Coverage::whole(scope))
}

impl AcceptedCommand<'_> {
    /// Whether a user held a permission or a wildcard platform-wide and without an end before the command.
    pub(super) fn has_permanently(&self, user: UserId, item: &str) -> bool {
        let everywhere = Coverage::whole(Scope::Global);
        self.before.missing_until(user, &patterns(&[item]), everywhere, None, self.now) == Missing::Nothing
    }
}
