//! The rules for what belongs to an integration, whichever caller changes it. They judge events, so they hold for every
//! command.
//!
//! Refusals: `integration_boundary`; `not_held` or `outlives_holder` for a change of its service, unless the caller is
//! a permanent administrator; `in_use`; `reserved_name`.

use super::folders;
use crate::{Code, Command, Context, Guard, Refusal, delegation::require_administrator};
use charter_events::{
    Area, Content, Eligibility, Event, GrantIssued, GroupMemberAdded, ProfileField, Scope, Slug, Subject,
    UserId, UserKind, UserProfileChanged,
};
use charter_policy::{Integration, Policy, RequiredDuration};

/// Judges the events of one command without steps.
pub(super) fn require_respected(policy: &Policy, events: &[Event], ctx: &Context<'_>) -> Result<(), Refusal> {
    for event in events {
        if let Area::Object(event) = event.area() {
            folders::require_respected(policy, event, ctx)?;
        }
        require_name_free(policy, event, ctx)?;
        require_may_change_service(policy, event, ctx)?;
        ctx.guard(Guard::IntegrationResourcesStayInside, || match event {
            Event::GrantIssued(e) => require_grant_inside(policy, e, events),
            Event::GroupMemberAdded(e) => require_group_fits(policy, e),
            Event::EligibilityGiven(e) => require_no_part_in(policy, &e.eligibility),
            Event::UserProfileChanged(e) if opens_account(e) => require_no_own_user(policy, e.user),
            Event::CredentialPasswordChanged(e) if e.has_password => require_no_own_user(policy, e.user),
            Event::CredentialTokenIssued(e) => require_no_own_user(policy, e.user),
            _ => Ok(()),
        })?;
    }
    Ok(())
}

/// Judges what events don't tell: a reset link writes none, and other commands revoke tokens as a consequence.
pub(super) fn require_credentials_respected(
    policy: &Policy,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    match command {
        Command::SendResetLink(it) => {
            ctx.guard(Guard::IntegrationResourcesStayInside, || require_no_own_user(policy, it.user))
        }
        Command::RevokeToken(it) => {
            let integration =
                policy.token(it.token).and_then(|token| policy.integration_of_service(token.user));
            integration
                .map_or(Ok(()), |integration| require_administrator_for_service(policy, integration, ctx))
        }
        _ => Ok(()),
    }
}

fn refusal(field: &str, detail: String) -> Refusal {
    Refusal::for_field(Code::IntegrationBoundary, field, detail)
}

fn is_same(one: &Integration, other: Option<&Integration>) -> bool {
    other.is_some_and(|other| other.service == one.service)
}

/// A module can't have the namespace of an integration, and no other caller takes a slug from its space.
fn require_name_free(policy: &Policy, event: &Event, ctx: &Context<'_>) -> Result<(), Refusal> {
    let require_slug = |slug: &Slug, owner: Option<&Integration>| match policy
        .integrations()
        .find(|it| it.reserves_slug(slug.as_str()) && !is_same(it, owner))
    {
        Some(other) => {
            let detail = format!("slugs that begin with `{0}.` belong to the integration `{0}`", other.name);
            Err(Refusal::for_field(Code::ReservedName, "slug", detail))
        }
        None => Ok(()),
    };
    match event {
        Event::GroupCreated(e) => require_slug(&e.slug, policy.integration_of_caller(ctx.caller)),
        Event::RoleCreated(e) => require_slug(&e.slug, policy.integration_of_caller(ctx.caller)),
        Event::GroupSlugChanged(e) => require_slug(&e.slug, policy.integration_of_group(e.group)),
        Event::ModuleInstalled(e) if policy.integration(e.module.as_str()).is_some() => {
            Err(Refusal::new(Code::InUse, format!("the namespace `{}` belongs to an integration", e.module)))
        }
        _ => Ok(()),
    }
}

/// The service has no grants, so the guards that compare what a caller holds would let every help desk pass.
fn require_may_change_service(policy: &Policy, event: &Event, ctx: &Context<'_>) -> Result<(), Refusal> {
    let (user, ends_service) = match event {
        Event::UserProfileChanged(e) => (e.user, e.kind != UserKind::Service),
        Event::UserDeletionScheduled(e) => (e.user, true),
        Event::UserSuspended(e) => (e.user, false),
        Event::UserReactivated(e) => (e.user, false),
        Event::CredentialTokenIssued(e) => (e.user, false),
        _ => return Ok(()),
    };
    let Some(integration) = policy.integration_of_service(user) else { return Ok(()) };
    let name = &integration.name;
    require_administrator_for_service(policy, integration, ctx)?;
    if ends_service && !integration.is_being_removed {
        let detail =
            format!("this is the service of the integration `{name}`: remove the integration instead");
        return Err(Refusal::for_field(Code::InUse, "user", detail));
    }
    Ok(())
}

fn require_administrator_for_service(
    policy: &Policy,
    integration: &Integration,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    ctx.guard(Guard::AdministratorForIntegration, || {
        require_administrator(policy, ctx, RequiredDuration::Until(None)).map_err(|refusal| {
            let name = &integration.name;
            let detail =
                format!("only a permanent administrator can change the service of the integration `{name}`");
            Refusal { detail, ..refusal }
        })
    })
}

fn require_grant_inside(policy: &Policy, grant: &GrantIssued, events: &[Event]) -> Result<(), Refusal> {
    if let Subject::User(user) = grant.subject {
        require_no_service(policy, "subject", user)?;
    }
    let of_role = match grant.content {
        Content::Role(role) => policy.integration_of_role(role),
        Content::Keys(_) => None,
    };
    for (field, owner) in [("subject", policy.integration_of_subject(grant.subject)), ("role", of_role)] {
        if let Some(owner) = owner.filter(|owner| !is_same(owner, place_of(policy, grant.scope, events))) {
            let detail = format!(
                "the {field} belongs to the integration `{}`, and can be used only in its folder",
                owner.name
            );
            return Err(refusal(field, detail));
        }
    }
    Ok(())
}

/// The grant of an owner is on an object that the policy does not have yet.
fn place_of<'p>(policy: &'p Policy, scope: Scope, events: &[Event]) -> Option<&'p Integration> {
    let created = events.iter().find_map(|event| match event {
        Event::ObjectCreated(e) if scope == Scope::Object(e.object) => Some(e),
        _ => None,
    });
    match created {
        Some(object) => policy.integration_of_object(object.parent?),
        None => policy.integration_of_scope(scope),
    }
}

fn require_group_fits(policy: &Policy, added: &GroupMemberAdded) -> Result<(), Refusal> {
    require_no_service(policy, "user", added.user)?;
    match policy.integration_of_user(added.user) {
        Some(owner) if !is_same(owner, policy.integration_of_group(added.group)) => Err(refusal(
            "user",
            format!("a user of the integration `{}` can join only its groups", owner.name),
        )),
        _ => Ok(()),
    }
}

/// An integration decides who is in its groups and what is in its roles, so it could approve and extend escalations.
fn require_no_part_in(policy: &Policy, eligibility: &Eligibility) -> Result<(), Refusal> {
    if let Subject::User(user) = eligibility.subject {
        require_no_service(policy, "subject", user)?;
    }
    let parts = [
        ("subject", policy.integration_of_subject(eligibility.subject)),
        ("role", policy.integration_of_role(eligibility.role)),
        ("approvers", eligibility.rules.approvers.and_then(|group| policy.integration_of_group(group))),
    ];
    match parts.into_iter().find_map(|(field, owner)| Some((field, owner?))) {
        Some((field, owner)) => Err(refusal(
            field,
            format!("what belongs to the integration `{}` can't be used in escalations", owner.name),
        )),
        None => Ok(()),
    }
}

fn require_no_service(policy: &Policy, field: &str, user: UserId) -> Result<(), Refusal> {
    match policy.integration_of_service(user) {
        Some(integration) => {
            let detail = format!(
                "the service of the integration `{}` can't get grants or join groups",
                integration.name
            );
            Err(refusal(field, detail))
        }
        None => Ok(()),
    }
}

fn opens_account(change: &UserProfileChanged) -> bool {
    change.kind != UserKind::Person
        || change.profile.identity.is_some()
        || change.profile.login_name.is_some()
        || change.changed.contains(&ProfileField::Email)
}

fn require_no_own_user(policy: &Policy, user: UserId) -> Result<(), Refusal> {
    match policy.integration_of_user(user) {
        Some(owner) => {
            let detail = format!(
                "a user of the integration `{}` can't have an address, identity or credential",
                owner.name
            );
            Err(refusal("user", detail))
        }
        None => Ok(()),
    }
}
