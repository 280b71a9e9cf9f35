//! Keeps a weaker manager of a customer from locking out a stronger user with a deny on the customer's home.
//!
//! A deny to a user needs what removing that user needs. A deny to a group ranks below a user's own grants, so it can
//! only take away what other groups are allowed on the home. The caller must hold those allows, both when they issue
//! the deny and when they add a user to the group.
//!
//! Refusals: `not_held`; `outlives_holder`.

use crate::{
    Context, Refusal,
    delegation::{content, require_grant_held},
    groups::removal_guard::require_may_remove_from_home,
    homes::management::is_customer,
};
use charter_events::{Effect, Event, GroupId, ObjectId, Pattern, Scope, Subject, UserId};
use charter_policy::{Policy, RequiredDuration};

pub(crate) fn require_no_stronger_user_denied(
    policy: &Policy,
    events: &[Event],
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let is_of_customer = |home: &ObjectId| is_customer(policy, *home);
    let is_another = |user: UserId| ctx.caller.user() != Some(user);
    for event in events {
        match event {
            Event::GrantIssued(deny) if deny.effect == Effect::Deny => {
                let Some(home) = deny.scope.object().filter(is_of_customer) else { continue };
                match deny.subject {
                    Subject::User(user) if is_another(user) => {
                        require_may_remove_from_home(policy, ctx, home, user).map_err(about_deny)?;
                    }
                    Subject::User(_) => {}
                    Subject::Group(group) => {
                        let has_denied_member = |allowed: GroupId| {
                            policy
                                .members(allowed)
                                .any(|user| is_another(user) && policy.is_member(group, user))
                        };
                        let denied = policy.content_items(&deny.content);
                        require_overruled_allows_held(policy, ctx, home, &denied, has_denied_member)?;
                    }
                }
            }
            Event::GroupMemberAdded(added) if is_another(added.user) => {
                let Some(home) = policy.home_of_group(added.group).filter(is_of_customer) else { continue };
                let grants = policy.grants_at_for(Scope::Object(home), Subject::Group(added.group));
                for deny in grants.filter(|grant| grant.effect == Effect::Deny && !grant.has_ended(ctx.now)) {
                    let has_new_member = |allowed: GroupId| policy.is_member(allowed, added.user);
                    require_overruled_allows_held(
                        policy,
                        ctx,
                        home,
                        &content(policy, &deny),
                        has_new_member,
                    )?;
                }
            }
            _ => {}
        }
    }
    Ok(())
}

fn require_overruled_allows_held(
    policy: &Policy,
    ctx: &Context<'_>,
    home: ObjectId,
    denied: &[Pattern],
    has_denied_member: impl Fn(GroupId) -> bool,
) -> Result<(), Refusal> {
    let grants = policy.grants_at(Scope::Object(home));
    for allow in grants.filter(|grant| grant.effect == Effect::Allow && !grant.has_ended(ctx.now)) {
        let Subject::Group(group) = allow.subject else { continue };
        let is_overruled =
            content(policy, &allow).iter().any(|item| denied.iter().any(|key| item.covers(key)));
        if is_overruled
            && let Err(refusal) = require_grant_held(policy, ctx, &allow, RequiredDuration::Now)
            && has_denied_member(group)
        {
            return Err(about_deny(refusal));
        }
    }
    Ok(())
}

fn about_deny(refusal: Refusal) -> Refusal {
    let detail = "a deny on a customer's home can lock a user out, so you must be able to remove that user: ask an \
                  administrator of the customer";
    Refusal { detail: detail.to_owned(), ..refusal }
}
