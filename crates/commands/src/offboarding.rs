//! Takes everything from a user who leaves, in one command. Each subcommand is an ordinary command with every guard,
//! and all are accepted or none. Denies stay, because they give nothing.
//!
//! Passwords and invitations are the exception: each ends if the caller may end it, and holds nothing up otherwise. A
//! leaver could block their offboarding by setting a colleague's password. They remain a keeper of such accounts.
//!
//! Refusals: `forbidden` without `core.user.read` and the permission for the account's end; `not_found`;
//! `invalid_state` for the caller's own account, or as successor; `owns_objects` without a successor; `limit_exceeded`;
//! every refusal of a subcommand.

use crate::{
    Allowance, ChangePassword, Code, Command, CommandEvents, Context, EndSessions, Guard, Refusal,
    RemoveMember, RevokeGrant, RevokeToken, ScheduleDeletion, SuspendUser, TransferObject,
    WithdrawEligibility, WithdrawInvitation,
    authorize::require_global,
    batch::StagedPolicy,
    command::Decide,
    consequences::escalations::end_escalations_of,
    users::{find_user, require_owns_nothing},
};
use charter_events::{
    CorePermission, Effect, EligibilityId, GrantId, GroupId, ObjectId, Subject, Timestamp, TokenId, UserId,
};
use charter_policy::{Policy, UserStatus, work};

/// The most objects, grants, memberships, eligibilities and tokens of one offboarding.
pub const OFFBOARDING_SUBCOMMANDS_MAX: usize = 10_000;

/// What becomes of the account of a user who leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountEnd {
    /// It stays, suspended.
    Suspend,
    /// It is suspended and its credentials end, but it keeps its objects, grants and groups. This is for a leaver who
    /// has too many of those for one command.
    LockOut,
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

impl OffboardUser {
    pub(crate) fn only_locks_out(&self) -> bool {
        self.account == AccountEnd::LockOut
    }
}

/// What an offboarding takes from a user.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Belongings {
    /// The objects that they own.
    pub objects: Vec<ObjectId>,
    /// Their allows, but for those of an owner.
    pub grants: Vec<GrantId>,
    /// The groups that they were added to.
    pub groups: Vec<GroupId>,
    /// The eligibilities that name them.
    pub eligibilities: Vec<EligibilityId>,
    /// Their API tokens.
    pub tokens: Vec<TokenId>,
    /// The API tokens that they issued for other accounts.
    pub issued_tokens: Vec<TokenId>,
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
        Self {
            objects: policy.owned_objects(user).collect(),
            grants: allows.map(|grant| grant.id).collect(),
            groups: policy.joined_groups_of(user).collect(),
            eligibilities: eligibilities.map(|it| it.id).collect(),
            tokens: policy.tokens_of(user).map(|token| token.id).collect(),
            issued_tokens: issued.map(|token| token.id).collect(),
            kept_accounts: policy.accounts_kept_by(user, now).collect(),
        }
    }
}

impl Decide for OffboardUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        self.require_valid(policy, ctx)?;
        let mut has = Belongings::of(policy, self.user, ctx.now);
        if self.account == AccountEnd::WithdrawInvitation {
            // Revoke the user's denies as well as their allows. Withdrawing an invitation erases the account at once,
            // and an erased account must have no grants.
            let all = policy.grants_of(Subject::User(self.user)).filter(|grant| !grant.is_owner_grant);
            has.grants = all.map(|grant| grant.id).collect();
        }
        let is_lock_out = self.account == AccountEnd::LockOut;
        if is_lock_out {
            has =
                Belongings { tokens: has.tokens, issued_tokens: has.issued_tokens, ..Belongings::default() };
        }
        let subcommands = self.subcommands(has);
        if subcommands.len() > OFFBOARDING_SUBCOMMANDS_MAX && !is_lock_out {
            let detail = format!(
                "this user has more than {OFFBOARDING_SUBCOMMANDS_MAX} objects, grants, groups and tokens: \
                 suspend them, and transfer or revoke some first"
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
        Ok(CommandEvents::new(staged.events))
    }
}

impl OffboardUser {
    fn require_valid(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        let key = match self.account {
            AccountEnd::Suspend | AccountEnd::LockOut => CorePermission::UserSuspend,
            AccountEnd::Delete(_) | AccountEnd::WithdrawInvitation => CorePermission::UserDelete,
        };
        require_global(policy, ctx, key)?;
        require_global(policy, ctx, CorePermission::UserRead)?;
        find_user(policy, self.user)?;
        if ctx.caller.user() == Some(self.user) {
            return Err(Refusal::for_field(Code::InvalidState, "user", "another user has to offboard you"));
        }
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

    /// Ends the leaver's password, and the passwords and invitations that they made for others. The reset links that
    /// they were shown stop working with their account.
    fn end_ways_in(&self, staged: &mut StagedPolicy, ctx: &mut Context<'_>) -> Result<(), Refusal> {
        let policy = staged.policy();
        let mut subcommands: Vec<Command> =
            vec![ChangePassword { user: self.user, has_password: false }.into()];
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

    fn subcommands(&self, has: Belongings) -> Vec<Command> {
        let issued_tokens = if self.keeps_issued_tokens { Vec::new() } else { has.issued_tokens };
        let mut subcommands: Vec<Command> = Vec::new();
        subcommands
            .extend(has.tokens.into_iter().chain(issued_tokens).map(|token| RevokeToken { token }.into()));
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
            AccountEnd::Suspend | AccountEnd::LockOut => SuspendUser { user }.into(),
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
