//! Takes everything from a user who leaves, in one command. Each subcommand is an ordinary command with every guard,
//! and all are accepted or none. Denies stay, and so do the memberships that a ceiling binds, in case the user returns.
//! After a refusal, the server sends [`crate::LockOut`].
//!
//! Passwords and invitations are the exception: each ends if the caller may end it, and holds nothing up otherwise. A
//! leaver could block their offboarding by setting a colleague's password. They remain a keeper of such accounts.
//!
//! Refusals: `forbidden` without `core.user.read` and the permission for the account's end; `not_found`;
//! `invalid_state` for the caller's own account, or as successor; `owns_objects` without a successor; `limit_exceeded`;
//! every refusal of a subcommand.

use crate::{
    Allowance, ChangePassword, Code, Command, CommandEvents, Context, EndSessions, Guard, KeepToken, Refusal,
    RemoveMember, RevokeGrant, RevokeToken, ScheduleDeletion, SuspendUser, TransferObject,
    WithdrawEligibility, WithdrawInvitation,
    authorize::require_global,
    batch::StagedPolicy,
    command::Decide,
    consequences::escalations::end_escalations_of,
    users::{find_user, require_owns_nothing},
};
use charter_events::{
    AgentBootstrapRevoked, AgentId, CorePermission, Effect, EligibilityId, GrantId, GroupId, ObjectId,
    Subject, Timestamp, TokenId, UserId, UserOffboarded,
};
use charter_policy::{Policy, UserStatus, work};

/// The most objects, grants, memberships, eligibilities and tokens of one offboarding.
pub const OFFBOARDING_SUBCOMMANDS_MAX: usize = 10_000;

/// What becomes of the account of a user who leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountEnd {
    /// It stays, suspended.
    Suspend,
    /// It is erased at this time.
    Delete(Timestamp),
    /// It was only invited, and is erased at once.
    WithdrawInvitation,
}

/// Ends an account's use, gives its objects to a successor, and removes all that it has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OffboardUser {
    /// The user who leaves.
    pub user: UserId,
    /// The new owner of their objects.
    pub successor: Option<UserId>,
    /// What becomes of the account.
    pub account: AccountEnd,
    /// Whether the tokens stay that the user issued for other accounts, although the user may know them.
    pub keeps_issued_tokens: bool,
}

/// Returns the groups that a leaver is removed from. Leaving a group that a ceiling binds would lift the ceiling.
pub(crate) fn groups_to_leave(policy: &Policy, user: UserId) -> impl Iterator<Item = GroupId> {
    policy.joined_groups_of(user).filter(|group| !policy.ceiling_keeps_members(*group))
}

/// What an offboarding takes from a user.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Belongings {
    /// The objects that they own.
    pub objects: Vec<ObjectId>,
    /// Their allows, but for those of an owner.
    pub grants: Vec<GrantId>,
    /// The groups that they were added to, except those that a ceiling binds.
    pub groups: Vec<GroupId>,
    /// The eligibilities that name them.
    pub eligibilities: Vec<EligibilityId>,
    /// Their API tokens.
    pub tokens: Vec<TokenId>,
    /// The API tokens that they issued for other accounts.
    pub issued_tokens: Vec<TokenId>,
    /// The nodes for which they issued a bootstrap token that is still valid.
    pub bootstrap_tokens: Vec<AgentId>,
    /// The accounts that they keep. Only a handover takes an account from them for certain.
    pub kept_accounts: Vec<UserId>,
}

impl Belongings {
    /// Collects what a user has.
    pub fn of(policy: &Policy, user: UserId, now: Timestamp) -> Self {
        let subject = Subject::User(user);
        let allows = policy
            .grants_of(subject)
            .filter(|grant| grant.effect == Effect::Allow && !grant.is_owner_grant && !grant.has_ended(now));
        let eligibilities = policy.eligibilities_naming(user.as_uuid()).filter(|it| it.subject == subject);
        let others = policy.users().filter(|other| other.id != user);
        let issued = others
            .flat_map(|other| policy.tokens_of(other.id))
            .filter(|token| token.made_by == Some(user) && token.expires_at.is_none_or(|end| now < end));
        let awaited_nodes = policy.agents().filter(|agent| {
            agent.token.as_ref().is_some_and(|token| token.issued_by == user && now < token.expires_at)
        });
        Self {
            objects: policy.owned_objects(user).collect(),
            grants: allows.map(|grant| grant.id).collect(),
            groups: groups_to_leave(policy, user).collect(),
            eligibilities: eligibilities.map(|it| it.id).collect(),
            tokens: policy.tokens_of(user).map(|token| token.id).collect(),
            issued_tokens: issued.map(|token| token.id).collect(),
            bootstrap_tokens: awaited_nodes.map(|agent| agent.id).collect(),
            kept_accounts: policy.accounts_kept_by(user, now).collect(),
        }
    }
}

impl Decide for OffboardUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        // The rules for all commands demand a proof by the events of the whole offboarding. One step alone would seem
        // to free the leaver from a deny, because the account ends only after that step.
        let has_fresh_proof = std::mem::replace(&mut ctx.has_fresh_proof, true);
        let decided = self.decide_steps(policy, ctx);
        ctx.has_fresh_proof = has_fresh_proof;
        decided
    }
}

impl OffboardUser {
    fn decide_steps(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        self.require_may_send(policy, ctx)?;
        self.require_successor(policy, ctx)?;
        let mut has = Belongings::of(policy, self.user, ctx.now);
        if self.account == AccountEnd::WithdrawInvitation {
            // Revoke the user's denies as well as their allows. Withdrawing an invitation erases the account at once,
            // and an erased account must have no grants and no groups.
            let all = policy.grants_of(Subject::User(self.user)).filter(|grant| !grant.is_owner_grant);
            has.grants = all.map(|grant| grant.id).collect();
            has.groups = policy.joined_groups_of(self.user).collect();
        }
        let subcommands = self.subcommands(has);
        if subcommands.len() > OFFBOARDING_SUBCOMMANDS_MAX {
            let detail = format!(
                "this user has more than {OFFBOARDING_SUBCOMMANDS_MAX} objects, grants, groups and tokens: \
                 transfer or revoke some, and offboard them again"
            );
            return Err(Refusal::new(Code::LimitExceeded, detail));
        }
        let mut staged = StagedPolicy::new(policy);
        // End all of the user's escalations at once, which is cheaper. Otherwise the subcommands below would end them
        // one by one, and each would repeat the search for dependent grants.
        staged.add(end_escalations_of(policy, self.user, "its requester was offboarded", ctx)?, ctx)?;
        for subcommand in subcommands.iter().chain([&self.end_of_account()]) {
            if has_target(staged.policy(), subcommand) {
                staged.decide_next(subcommand, ctx).map_err(|refusal| in_subcommand(subcommand, refusal))?;
            }
        }
        if ctx.is_guard_enabled(Guard::OffboardingEndsWaysIn) {
            self.end_ways_in(&mut staged, ctx)?;
        }
        self.keep_issued_tokens(&mut staged, ctx)?;
        self.record_leaving(&mut staged, ctx)?;
        Ok(CommandEvents::new(staged.events))
    }

    pub(crate) fn require_may_send(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        let key = match self.account {
            AccountEnd::Suspend => CorePermission::UserSuspend,
            AccountEnd::Delete(_) | AccountEnd::WithdrawInvitation => CorePermission::UserDelete,
        };
        require_global(policy, ctx, key)?;
        require_global(policy, ctx, CorePermission::UserRead)?;
        find_user(policy, self.user)?;
        if ctx.caller.user() == Some(self.user) {
            return Err(Refusal::for_field(Code::InvalidState, "user", "another user has to offboard you"));
        }
        Ok(())
    }

    fn require_successor(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        match self.successor {
            Some(successor) if successor == self.user => {
                Err(Refusal::for_field(Code::InvalidState, "successor", "the successor must be another user"))
            }
            Some(successor) => {
                find_user(policy, successor).map(drop).map_err(|_| Refusal::not_found("successor"))
            }
            None => require_owns_nothing(policy, ctx, self.user).map_err(|refusal| Refusal {
                field: Some("successor".to_owned()),
                detail: "the user owns objects: name a successor for them".to_owned(),
                ..refusal
            }),
        }
    }

    /// A token that the caller may not keep holds nothing up. It ends 30 days later.
    fn keep_issued_tokens(&self, staged: &mut StagedPolicy, ctx: &mut Context<'_>) -> Result<(), Refusal> {
        if !self.keeps_issued_tokens {
            return Ok(());
        }
        for token in Belongings::of(staged.policy(), self.user, ctx.now).issued_tokens {
            staged.decide_next_unless_refused(&KeepToken { token }.into(), u64::MAX, ctx)?;
        }
        Ok(())
    }

    /// Records the offboarding, unless the user has left already and nothing has changed.
    fn record_leaving(&self, staged: &mut StagedPolicy, ctx: &Context<'_>) -> Result<(), Refusal> {
        if staged.events.is_empty() && staged.policy().has_left(self.user) {
            return Ok(());
        }
        staged.add(vec![UserOffboarded { user: self.user }.into()], ctx)
    }

    /// Ends the leaver's password and remaining tokens, and the passwords and invitations that they made for others.
    /// The reset links that they were shown stop working with their account.
    pub(crate) fn end_ways_in(
        &self,
        staged: &mut StagedPolicy,
        ctx: &mut Context<'_>,
    ) -> Result<(), Refusal> {
        let has = Belongings::of(staged.policy(), self.user, ctx.now);
        // A bootstrap token acts in its issuer's name, so it ends with their account and needs no further permission.
        let revoked = has.bootstrap_tokens.iter().map(|agent| AgentBootstrapRevoked { agent: *agent }.into());
        staged.add(revoked.collect(), ctx)?;
        let policy = staged.policy();
        let mut subcommands: Vec<Command> =
            vec![ChangePassword { user: self.user, has_password: false }.into()];
        subcommands.extend(self.token_revocations(&has));
        for account in policy.users() {
            let user = account.id;
            if policy.password_set_by(user) == Some(self.user) {
                subcommands.push(ChangePassword { user, has_password: false }.into());
            } else if account.status == UserStatus::Invited && policy.links_made_by(user) == Some(self.user) {
                subcommands.push(EndSessions { user }.into());
            }
        }
        // Give these subcommands a separate work budget, and skip those that exceed it. Otherwise the leaver could
        // block their own offboarding by making the subcommands expensive to check.
        let last_step = work::steps_taken() + Allowance::Large.command_steps() / 2;
        for subcommand in subcommands.iter().take(OFFBOARDING_SUBCOMMANDS_MAX) {
            let steps_left = last_step.saturating_sub(work::steps_taken());
            staged.decide_next_unless_refused(subcommand, steps_left, ctx)?;
        }
        Ok(())
    }

    fn token_revocations(&self, has: &Belongings) -> Vec<Command> {
        let issued_tokens = has.issued_tokens.iter().filter(|_| !self.keeps_issued_tokens);
        has.tokens.iter().chain(issued_tokens).map(|token| RevokeToken { token: *token }.into()).collect()
    }

    fn subcommands(&self, has: Belongings) -> Vec<Command> {
        let mut subcommands = self.token_revocations(&has);
        subcommands.extend(
            has.eligibilities.into_iter().map(|eligibility| WithdrawEligibility { eligibility }.into()),
        );
        if let Some(owner) = self.successor {
            subcommands.extend(has.objects.into_iter().map(|object| TransferObject { object, owner }.into()));
        }
        subcommands
            .extend(has.groups.into_iter().map(|group| RemoveMember { group, user: self.user }.into()));
        subcommands.extend(has.grants.into_iter().map(|grant| RevokeGrant { grant }.into()));
        subcommands
    }

    fn end_of_account(&self) -> Command {
        let user = self.user;
        match self.account {
            AccountEnd::Suspend => SuspendUser { user }.into(),
            AccountEnd::Delete(erase_at) => ScheduleDeletion { user, erase_at }.into(),
            AccountEnd::WithdrawInvitation => WithdrawInvitation { user }.into(),
        }
    }
}

/// An earlier subcommand may have ended a grant, with the escalation that it rested on.
fn has_target(policy: &Policy, subcommand: &Command) -> bool {
    match subcommand {
        Command::RevokeGrant(it) => policy.grant(it.grant).is_some(),
        _ => true,
    }
}

/// A subcommand names what the caller did not, so its refusal says what it was for.
fn in_subcommand(subcommand: &Command, refusal: Refusal) -> Refusal {
    let what = match subcommand {
        Command::RevokeToken(_) => "revoke one of the tokens",
        Command::WithdrawEligibility(_) => "withdraw one of their eligibilities",
        Command::TransferObject(_) => "transfer one of their objects",
        Command::RemoveMember(_) => "remove them from one of their groups",
        Command::RevokeGrant(_) => "revoke one of their grants",
        _ => return refusal,
    };
    if refusal.code == Code::NotFound {
        return Refusal::new(Code::Forbidden, format!("you can't {what}: ask an administrator"));
    }
    let field = (refusal.field.as_deref() == Some("owner")).then(|| "successor".to_owned());
    Refusal { detail: format!("you can't {what}: {}", refusal.detail), field, ..refusal }
}
