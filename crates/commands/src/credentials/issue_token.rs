//! Issues an API token. Users issue their own tokens; other callers issue tokens for services only.
//!
//! Refusals: `session_required` through a token, because a token must not extend itself; for a service, `forbidden`
//! without `core.user.edit`, and `not_held` or `outlives_holder` unless the caller holds every present and future
//! permission of the service for as long as the service has it, and `core.user.edit` until the token expires;
//! `invalid_credential` for another person; for the caller's own
//! token, `outlives_holder` if it would outlast the caller's grants; `not_found`; `invalid_state`; `invalid_time`;
//! `unknown_permission`; `empty`; `limit_exceeded`; `name_taken`.

use crate::{
    CommandEvents, Context, Guard,
    authorize::require_global,
    command::Decide,
    delegation::{
        content, effective_grants, not_held_refusal, require_holds_each_of_user, require_lasting_way_in,
    },
    refusal::{Code, Refusal},
    users::{find_existing_user, invalid_state},
};
use charter_events::{
    CorePermission, CredentialTokenIssued, DisplayName, Effect, Pattern, Timestamp, TokenId, UserId,
    UserKind, duration_text,
};
use charter_policy::{Caller, Policy, RequiredDuration};

/// A client turns "90 days" into a time by its own clock, which may be this far ahead.
const CLIENT_CLOCK_SECONDS_MAX: u32 = 300;

/// Issues an API token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IssueToken {
    /// The id of the new token.
    pub token: TokenId,
    /// The user whom the token authenticates.
    pub user: UserId,
    /// The name by which its owner recognizes the token.
    pub name: DisplayName,
    /// The token is valid until just before this time. Without it the token lasts as long as the limits allow.
    pub expires_at: Option<Timestamp>,
    /// The token permissions: the patterns that the token is limited to. Without them the token has all permissions of
    /// its user.
    pub permissions: Option<Vec<Pattern>>,
}

impl Decide for IssueToken {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        ctx.guard(Guard::TokenIssuesNoToken, || match ctx.caller.token() {
            Some(_) => Err(Refusal::new(
                Code::SessionRequired,
                "a token can't issue another token: sign in to issue one, or renew this one",
            )),
            None => Ok(()),
        })?;
        let own = ctx.caller.user() == Some(self.user);
        if !own {
            require_global(policy, ctx, CorePermission::UserEdit)?;
        }
        let user = find_existing_user(policy, self.user)?;
        if !own && user.kind == UserKind::Person && *ctx.caller != Caller::System {
            ctx.guard(Guard::UsersIssueOwnTokens, || {
                let detail = "only the user can issue their own tokens; you can issue tokens for services";
                Err(Refusal::for_field(Code::InvalidCredential, "user", detail))
            })?;
        }
        if !user.is_active() {
            return Err(invalid_state(&user));
        }
        let permissions = self.valid_permissions(policy, ctx)?;
        let limited = Self { expires_at: self.end_within_limit(ctx)?, ..self.clone() };
        if own {
            ctx.guard(Guard::OwnTokenWithinGrants, || {
                limited.require_outlasting_grants(policy, ctx, permissions.as_deref())
            })?;
        } else {
            ctx.guard(Guard::HoldToReset, || limited.require_holds_all_of_service(policy, ctx))?;
            require_lasting_way_in(policy, ctx, CorePermission::UserEdit, limited.expires_at)?;
        }
        self.require_token_limit(policy, ctx)?;
        let issued = CredentialTokenIssued {
            token: self.token,
            user: user.id,
            name: self.name.clone(),
            expires_at: limited.expires_at,
            mask: permissions,
        };
        Ok(CommandEvents::created(self.token.as_uuid(), vec![issued.into()]))
    }
}

impl IssueToken {
    /// A token without an end gets the latest one, so that programs which name none go on working.
    fn end_within_limit(&self, ctx: &Context<'_>) -> Result<Option<Timestamp>, Refusal> {
        let Some(seconds) = ctx.limits.token_seconds else { return Ok(self.expires_at) };
        let latest = ctx.now.plus_seconds(seconds);
        let wanted = self.expires_at.unwrap_or(latest);
        if wanted > latest.plus_seconds(CLIENT_CLOCK_SECONDS_MAX) {
            let longest = duration_text(seconds);
            let detail = format!("a token lasts at most {longest} here: choose an end up to {latest}");
            return Err(Refusal::for_field(Code::InvalidTime, "expires_at", detail));
        }
        Ok(Some(wanted.min(latest)))
    }

    /// The token's own end does not help: within its time, it could give away all that the service has.
    fn require_holds_all_of_service(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        // A caller who relies on an escalation must hold the service's permissions permanently. The escalation could be
        // revoked early, and the token would outlive it.
        let is_escalated = ctx
            .caller
            .user()
            .is_some_and(|caller| policy.escalations_behind(caller, ctx.now).next().is_some());
        let counts_each_grant = ctx.is_guard_enabled(Guard::HoldAsLongAsService);
        require_holds_each_of_user(policy, ctx, self.user, |grant| {
            let end = if counts_each_grant { grant.expires_at } else { self.expires_at };
            end.filter(|_| !is_escalated)
        })
    }

    fn valid_permissions(&self, policy: &Policy, ctx: &Context<'_>) -> Result<Option<Vec<Pattern>>, Refusal> {
        if self.expires_at.is_some_and(|end| end <= ctx.now) {
            return Err(Refusal::for_field(
                Code::InvalidTime,
                "expires_at",
                "the expiry time has already passed",
            ));
        }
        let Some(permissions) = &self.permissions else { return Ok(None) };
        if permissions.is_empty() {
            return Err(Refusal::for_field(
                Code::Empty,
                "mask",
                "name at least one permission, or leave the list out for a token without limits",
            ));
        }
        if permissions.len() > ctx.limits.token_permission_items {
            return Err(Refusal::limit("mask", "permissions in a token", ctx.limits.token_permission_items));
        }
        let known = |item: &&Pattern| item.is_wildcard() || policy.permission(item.as_str()).is_some();
        if let Some(item) = permissions.iter().find(|item| !known(item)) {
            let detail = format!("the catalog has no permission `{item}`");
            return Err(Refusal::for_field(Code::UnknownPermission, "mask", detail));
        }
        let mut permissions = permissions.clone();
        permissions.sort();
        permissions.dedup();
        Ok(Some(permissions))
    }

    /// Requires that the token does not outlast the grants of its user, so that temporary access never creates
    /// permanent access. Permissions that are denied or not yet active are ignored, because every check through the
    /// token evaluates them again.
    fn require_outlasting_grants(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        permissions: Option<&[Pattern]>,
    ) -> Result<(), Refusal> {
        let is_included = |item: &Pattern| {
            permissions.is_none_or(|permissions| permissions.iter().any(|m| m.covers(item) || item.covers(m)))
        };
        let owner = Caller::of(self.user);
        let duration = RequiredDuration::Until(self.expires_at);
        for grant in effective_grants(policy, self.user) {
            if grant.effect == Effect::Deny || !grant.is_active(ctx.now) {
                continue;
            }
            // Refuse the new token if its user holds one of its permissions now, but loses that permission before the
            // token ends. Check one permission at a time, without the limits of the caller's token, because a
            // permission that is not held now is ignored below, and could hide an early expiry.
            for item in content(policy, &grant).iter().filter(|item| is_included(item)) {
                let item = std::slice::from_ref(item);
                match policy.require_held(&owner, item, grant.scope, grant.reach, duration, ctx.now) {
                    Err(missing) if missing.held_now => return Err(not_held_refusal(&missing)),
                    _ => {}
                }
            }
        }
        Ok(())
    }

    fn require_token_limit(&self, policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
        if policy.token(self.token).is_some() {
            return Err(Refusal::for_field(Code::NameTaken, "token", "another token has this id"));
        }
        let maximum = ctx.limits.user_tokens;
        let is_valid = |end: Option<Timestamp>| end.is_none_or(|end| end > ctx.now);
        if policy.tokens_of(self.user).filter(|token| is_valid(token.expires_at)).take(maximum).count()
            >= maximum
        {
            return Err(Refusal::limit("user", "tokens for one user", maximum));
        }
        Ok(())
    }
}
