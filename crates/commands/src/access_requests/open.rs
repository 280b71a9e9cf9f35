//! Asks for a grant on an object. It needs no permission and no eligibility.
//!
//! Refusals: `forbidden` if the operator has turned requests off; `token_too_narrow`; `invalid_time`; `empty` and
//! `limit_exceeded`; `unknown_object_type`; `not_found` for a role that can't be asked for on the type;
//! `unknown_permission`, `deprecated_permission` and `type_mismatch` for keys; `already_requested`;
//! `too_many_access_requests`. None of them depends on the object.

use super::{REASON_CHARS_MAX, calling_user, require_seconds};
use crate::{
    Code, CommandEvents, Context, Guard, Refusal,
    applicability::{Deprecated, require_keys_applicable},
    authorize::{can_see, require_token_permission, require_unrestricted_token},
    command::Decide,
    free_text::single_line,
};
use charter_events::{
    AccessRequestId, AccessRequestOpened, Content, CorePermission, ExternalId, ObjectId, ObjectType,
    PermissionKey,
};
use charter_policy::{AccessRequest, AccessRequestState, Caller, Policy};

const DAY_SECONDS: u32 = 86_400;
/// How long a request waits for its answer.
pub const ACCESS_REQUEST_PENDING_SECONDS: u32 = 7 * DAY_SECONDS;
/// The longest access with an end that can be asked for.
pub const ACCESS_REQUEST_SECONDS_MAX: u32 = 3_660 * DAY_SECONDS;

/// Asks for a grant to the caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenAccessRequest {
    /// The type of the object.
    pub object_type: ObjectType,
    /// The id or external id that the caller wrote.
    pub name: ExternalId,
    /// The object of that name, whether or not the caller may see it.
    pub object: Option<ObjectId>,
    /// A role, or permission keys in any order.
    pub content: Content,
    /// How long the grant is to last, from the answer on. Without it the grant has no end.
    pub seconds: Option<u32>,
    /// Why the caller needs it.
    pub reason: String,
}

impl Decide for OpenAccessRequest {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let user = calling_user(ctx)?;
        require_may_ask(ctx)?;
        require_seconds(self.seconds)?;
        let reason = single_line("reason", &self.reason, REASON_CHARS_MAX)?;
        if reason.is_empty() && ctx.limits.access_requests_need_reason {
            let detail = "this installation requires a reason: say why you need the access";
            return Err(Refusal::for_field(Code::Empty, "reason", detail));
        }
        let content = self.valid_content(policy, ctx)?;
        let integration = policy.integration_of_caller(ctx.caller);
        let object = self.object.and_then(|id| policy.object(id)).filter(|object| {
            *object.object_type == self.object_type
                && integration.is_none_or(|integration| policy.lies_in(integration, object.id))
        });
        let is_visible = object.is_some_and(|object| {
            can_see(policy, ctx, &object) || !ctx.is_guard_enabled(Guard::HideExistence)
        });
        let opened = AccessRequestOpened {
            request: AccessRequestId::new(ctx.ids.next()),
            user,
            reference: format!("{}:{}", self.object_type, self.name),
            object: object.map(|object| object.id),
            is_hidden: !is_visible,
            content,
            seconds: self.seconds,
            reason,
            lapses_at: ctx.now.plus_seconds(ACCESS_REQUEST_PENDING_SECONDS),
            integration: integration.map(|integration| integration.service),
        };
        require_new(policy, ctx, &opened)?;
        ctx.guard(Guard::AccessRequestsPerDay, || require_allowance(policy, ctx, &opened))?;
        Ok(CommandEvents::created(opened.request.as_uuid(), vec![opened.into()]))
    }
}

impl OpenAccessRequest {
    /// Returns the content as it is recorded.
    fn valid_content(&self, policy: &Policy, ctx: &Context<'_>) -> Result<Content, Refusal> {
        if policy.object_type(self.object_type.as_str()).is_none() {
            let detail = format!("the catalog has no object type `{}`", self.object_type);
            return Err(Refusal::for_field(Code::UnknownObjectType, "object", detail));
        }
        match &self.content {
            Content::Role(id) => {
                let role = policy
                    .role(*id)
                    .filter(|role| policy.is_requestable(ctx.caller, role, &self.object_type));
                role.map(|role| Content::Role(role.id)).ok_or_else(|| Refusal::not_found("role"))
            }
            Content::Keys(keys) => self.valid_keys(policy, ctx, keys).map(Content::Keys),
        }
    }

    fn valid_keys(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        keys: &[PermissionKey],
    ) -> Result<Vec<PermissionKey>, Refusal> {
        if keys.is_empty() {
            return Err(Refusal::for_field(Code::Empty, "keys", "name a role, or at least one permission"));
        }
        if keys.len() > ctx.limits.inline_keys {
            return Err(Refusal::limit("keys", "permission keys in one request", ctx.limits.inline_keys));
        }
        require_keys_applicable(policy, ctx, keys, None, Deprecated::Refused)?;
        let applies = |key: &&PermissionKey| {
            policy.permission(key.as_str()).is_some_and(|known| known.applies_to_type(&self.object_type))
        };
        if let Some(key) = keys.iter().find(|key| !applies(key)) {
            let detail =
                format!("permission `{key}` does not apply to objects of type `{}`", self.object_type);
            return Err(Refusal::for_field(Code::TypeMismatch, "keys", detail));
        }
        let mut keys = keys.to_vec();
        keys.sort();
        keys.dedup();
        Ok(keys)
    }
}

fn require_may_ask(ctx: &Context<'_>) -> Result<(), Refusal> {
    if ctx.limits.access_requests_a_day == 0 {
        return Err(Refusal::new(Code::Forbidden, "this installation takes no access requests"));
    }
    match ctx.caller {
        Caller::ActingFor { .. } => require_token_permission(ctx, CorePermission::GrantManage.key()),
        _ => require_unrestricted_token(ctx),
    }
}

/// Returns the user's requests of the last seconds, the newest first. Those of each integration count apart, so that
/// none can use up a person's own, or learn of them.
fn recent<'p>(
    policy: &'p Policy,
    ctx: &Context<'_>,
    new: &'p AccessRequestOpened,
    seconds: u32,
) -> impl Iterator<Item = &'p AccessRequest> {
    let now = ctx.now;
    policy
        .access_requests_of(new.user)
        .rev()
        .take_while(move |earlier| earlier.opened_at.plus_seconds(seconds) > now)
        .filter(|earlier| earlier.asked.integration == new.integration)
}

/// Objects are compared as they were written: that two names mean the same one would show that it exists.
fn require_new(policy: &Policy, ctx: &Context<'_>, new: &AccessRequestOpened) -> Result<(), Refusal> {
    let same = recent(policy, ctx, new, ACCESS_REQUEST_PENDING_SECONDS).find(|earlier| {
        earlier.state_for_requester(ctx.now) == AccessRequestState::Pending
            && earlier.asked.reference == new.reference
            && earlier.asked.content == new.content
    });
    let Some(same) = same else { return Ok(()) };
    let detail =
        format!("request `{}` already asks for this: wait for its answer, or withdraw it", same.id());
    Err(Refusal::new(Code::AlreadyRequested, detail))
}

fn require_allowance(policy: &Policy, ctx: &Context<'_>, new: &AccessRequestOpened) -> Result<(), Refusal> {
    let maximum = ctx.limits.access_requests_a_day;
    let Some(oldest) = recent(policy, ctx, new, DAY_SECONDS).nth(maximum.saturating_sub(1)) else {
        return Ok(());
    };
    let next = oldest.opened_at.plus_seconds(DAY_SECONDS);
    let detail = format!("you can ask {maximum} times in 24 hours: ask again at {next}");
    Err(Refusal::new(Code::TooManyAccessRequests, detail))
}
