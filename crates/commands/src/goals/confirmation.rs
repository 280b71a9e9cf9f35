//! Gives returned users and customers the access back that was withheld when their rows vanished.
//!
//! What can no longer be given is dropped, such as a grant on a deleted object. A row that awaits no confirmation is
//! left alone, so the command can be repeated until no row awaits a confirmation.
//!
//! Refusals: `integration_boundary` unless the caller is an integration that acts as itself; `limit_exceeded`;
//! `quota_exceeded`.

use super::{
    CHANGES_MAX, ItemResult, ObjectGoal, ObjectName, absence::WITHHELD_AT_ONCE_MAX, staged::StagedChanges,
};
use crate::{
    AddMember, Code, CommandEvents, Context, IssueGrant, Refusal, authorize::require_unrestricted_token,
    command::Decide,
};
use charter_events::{
    Effect, Grantee, IntegrationAccessWithheld, IntegrationRow, IntegrationRowConfirmed, ObjectId, Scope,
    Subject, UserId, WithheldAccess,
};
use charter_policy::Policy;

/// Confirms that returned ids mean the same users and customers as before.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfirmRows {
    /// Each row gets an item in the result. Its `left_behind.grants` counts the access that was dropped.
    pub rows: Vec<IntegrationRow>,
}

impl Decide for ConfirmRows {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let Some(integration) = policy.integration_served_by(ctx.caller).map(|it| it.service) else {
            return Err(Refusal::new(Code::IntegrationBoundary, "only an integration confirms its rows"));
        };
        require_unrestricted_token(ctx)?;
        if self.rows.len() > CHANGES_MAX {
            return Err(Refusal::limit("ids", "ids in one request", CHANGES_MAX));
        }
        let mut staged = StagedChanges::new(policy, ctx);
        let mut room = WITHHELD_AT_ONCE_MAX;
        let confirm = |row: &IntegrationRow| staged.confirm(integration, *row, &mut room);
        let items = self.rows.iter().map(confirm).collect::<Result<_, _>>()?;
        Ok(CommandEvents { events: staged.into_events(), items, ..CommandEvents::default() })
    }
}

impl StagedChanges<'_, '_> {
    /// `room` is the number of things that this command may still give back.
    fn confirm(
        &mut self,
        integration: UserId,
        row: IntegrationRow,
        room: &mut usize,
    ) -> Result<ItemResult, Refusal> {
        let absence =
            self.policy().absence(row).filter(|it| it.integration == integration && it.has_returned);
        let withheld = absence.map(|it| it.withheld()).unwrap_or_default();
        let settled: Vec<WithheldAccess> = withheld.iter().take(*room).cloned().collect();
        *room -= settled.len();
        if settled.is_empty() {
            return Ok(ItemResult::updated(None, Vec::new()));
        }
        let count = u32::try_from(settled.len()).unwrap_or(u32::MAX);
        self.staged
            .add(vec![IntegrationRowConfirmed { integration, row, settled: count }.into()], self.ctx)?;
        let mut result = ItemResult::updated(None, vec!["confirmed"]);
        for access in settled {
            if let Some(other) = other_absent_row(self.policy(), &access, row) {
                let withheld = IntegrationAccessWithheld { integration, row: other, access };
                self.staged.add(vec![withheld.into()], self.ctx)?;
                continue;
            }
            match self.as_application(|own| own.give_back(access)) {
                Ok(true) => {}
                // The access stays withheld, because it can be given once there is room for it.
                Err(refusal) if matches!(refusal.code, Code::LimitExceeded | Code::QuotaExceeded) => {
                    return Err(refusal);
                }
                Ok(false) | Err(_) => result.left_behind.grants += 1,
            }
        }
        Ok(result)
    }

    /// Returns whether the access holds again.
    fn give_back(&mut self, access: WithheldAccess) -> Result<bool, Refusal> {
        match access {
            WithheldAccess::Account => Ok(true),
            WithheldAccess::Membership { group, user } => self.send(AddMember { group, user }).map(|_| true),
            WithheldAccess::Ownership { object, user } => self.give_object_back(object, user),
            WithheldAccess::Grant {
                grantee,
                content,
                object,
                not_before,
                expires_at,
                affects,
                child_types,
            } => {
                let subject = match grantee {
                    Grantee::User(user) => Subject::User(user),
                    Grantee::Group(group) => Subject::Group(group),
                };
                let scope = Scope::Object(object);
                let items = self.policy().content_items(&content);
                if matches!(subject, Subject::User(_))
                    && self.policy().is_wholly_capped(subject, &items, scope, self.ctx.now)
                {
                    return Ok(false);
                }
                let effect = Effect::Allow;
                let grant = IssueGrant {
                    subject,
                    content,
                    scope,
                    effect,
                    not_before,
                    expires_at,
                    affects,
                    child_types,
                };
                match self.send(grant) {
                    Err(refusal) if refusal.code == Code::AlreadyGranted => Ok(true),
                    issued => issued.map(|_| true),
                }
            }
        }
    }

    /// An object stays with a later owner. It also stays if the transfer would end a deny.
    fn give_object_back(&mut self, id: ObjectId, user: UserId) -> Result<bool, Refusal> {
        let policy = self.policy();
        let scope = Scope::Object(id);
        let object = policy.object(id).ok_or_else(|| Refusal::not_found("object"))?;
        let has_other_owner =
            object.owner.is_some_and(|owner| owner != user && policy.integration_of_service(owner).is_none());
        let is_denied = policy.grants_at_for(scope, Subject::User(user)).any(|it| it.effect == Effect::Deny);
        if has_other_owner || is_denied || policy.is_shut_out(user, scope) {
            return Ok(false);
        }
        let key = id.to_string().parse().map_err(|_| Refusal::not_found("object"))?;
        let object = ObjectName { object_type: object.object_type.clone(), key };
        let goal = ObjectGoal {
            object,
            name: None,
            parent: None,
            owner: Some(user),
            inherits: None,
            is_home: false,
        };
        self.ensure_object(&goal).map(|_| true)
    }
}

/// Access can concern a user and a customer. While either is absent or not confirmed, the access waits for that one.
fn other_absent_row(policy: &Policy, access: &WithheldAccess, row: IntegrationRow) -> Option<IntegrationRow> {
    let (user, place) = match *access {
        WithheldAccess::Membership { group, user } => (Some(user), policy.home_of_group(group)),
        WithheldAccess::Ownership { object, user }
        | WithheldAccess::Grant { grantee: Grantee::User(user), object, .. } => (Some(user), Some(object)),
        WithheldAccess::Grant { object, .. } => (None, Some(object)),
        WithheldAccess::Account => (None, None),
    };
    let customers =
        place.into_iter().flat_map(|object| policy.homes_around(object)).map(IntegrationRow::Customer);
    let mut rows = user.map(IntegrationRow::User).into_iter().chain(customers);
    rows.find(|other| *other != row && policy.absence(*other).is_some())
}
