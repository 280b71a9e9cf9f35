//! The rules for what belongs to an integration, whichever caller changes it. They judge events, so they hold for every
//! command.
//!
//! Refusals: `integration_boundary`; `not_held` or `outlives_holder` for a change of its service, unless the caller is
//! a permanent administrator; `in_use`; `reserved_name`.

use super::folders;
use crate::{
    Code, Command, Context, Guard, Refusal,
    delegation::require_administrator,
    meaning::{AccountChange, Meaning, Start, meaning_of},
};
use charter_events::{
    Area, Content, Eligibility, Event, FeatureEvent, GrantIssued, GroupEvent, GroupMemberAdded, ModuleEvent,
    ProfileField, RoleEvent, Scope, Slug, Subject, UserId, UserKind, UserProfileChanged,
};
use charter_policy::{Integration, Policy, RequiredDuration};

/// Judges the events of one command without subcommands.
pub(super) fn require_respected(policy: &Policy, events: &[Event], ctx: &Context<'_>) -> Result<(), Refusal> {
    for event in events {
        if let Area::Object(event) = event.area() {
            folders::require_respected(policy, event, ctx)?;
        }
        require_name_free(policy, event, ctx)?;
        require_may_change_service(policy, event, ctx)?;
        ctx.guard(Guard::IntegrationResourcesStayInside, || require_resources_inside(policy, event, events))?;
    }
    Ok(())
}

/// Refuses an event that uses a user, group or role of an integration outside that integration.
#[deny(clippy::wildcard_enum_match_arm)]
fn require_resources_inside(policy: &Policy, event: &Event, events: &[Event]) -> Result<(), Refusal> {
    match meaning_of(event) {
        Meaning::Starts(Start::Grant(e)) => require_grant_inside(policy, e, events),
        Meaning::Starts(Start::Membership(e)) => require_group_fits(policy, e),
        Meaning::Starts(Start::Eligibility(eligibility)) => require_no_part_in(policy, eligibility),
        Meaning::Changes(user, AccountChange::Profile(e)) if opens_account(e) => {
            require_no_own_user(policy, user)
        }
        Meaning::Changes(
            user,
            AccountChange::NewPassword | AccountChange::NewToken | AccountChange::NewLink,
        ) => require_no_own_user(policy, user),
        Meaning::Starts(Start::Ceiling(_))
        | Meaning::Changes(..)
        | Meaning::Ends(_)
        | Meaning::Redefines(_)
        | Meaning::Places(_)
        | Meaning::Nothing => Ok(()),
    }
}

/// Judges the command and not its event, because other commands revoke tokens as a consequence.
pub(super) fn require_credentials_respected(
    policy: &Policy,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let Command::RevokeToken(it) = command else { return Ok(()) };
    let integration = policy.token(it.token).and_then(|token| policy.integration_of_service(token.user));
    integration.map_or(Ok(()), |integration| require_administrator_for_service(policy, integration, ctx))
}

fn refusal(field: &str, detail: String) -> Refusal {
    Refusal::for_field(Code::IntegrationBoundary, field, detail)
}

fn is_same(one: &Integration, other: Option<&Integration>) -> bool {
    other.is_some_and(|other| other.service == one.service)
}

/// A module can't have the namespace of an integration, and no other caller takes a slug from its space.
#[deny(clippy::wildcard_enum_match_arm)]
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
    match event.area() {
        Area::Group(GroupEvent::Created(e)) => {
            require_slug(&e.slug, policy.integration_of_caller(ctx.caller))
        }
        Area::Role(RoleEvent::Created(e)) => require_slug(&e.slug, policy.integration_of_caller(ctx.caller)),
        Area::Group(GroupEvent::SlugChanged(e)) => {
            require_slug(&e.slug, policy.integration_of_group(e.group))
        }
        Area::Feature(FeatureEvent::Module(ModuleEvent::Installed(e)))
            if policy.integration(e.module.as_str()).is_some() =>
        {
            Err(Refusal::new(Code::InUse, format!("the namespace `{}` belongs to an integration", e.module)))
        }
        Area::Role(RoleEvent::Renamed(_) | RoleEvent::PermissionsChanged(_) | RoleEvent::Deleted(_))
        | Area::Group(
            GroupEvent::Renamed(_)
            | GroupEvent::ExternalIdChanged(_)
            | GroupEvent::MemberAdded(_)
            | GroupEvent::MemberRemoved(_)
            | GroupEvent::Deleted(_)
            | GroupEvent::BuiltInCreated(_),
        )
        | Area::Installation(_)
        | Area::Catalog(_)
        | Area::Grant(_)
        | Area::Object(_)
        | Area::User(_)
        | Area::Credential(_)
        | Area::Operations(_)
        | Area::History(_)
        | Area::Ceiling(_)
        | Area::Escalation(_)
        | Area::Feature(
            FeatureEvent::Module(
                ModuleEvent::Installed(_)
                | ModuleEvent::Upgraded(_)
                | ModuleEvent::Assigned(_)
                | ModuleEvent::Connected(_)
                | ModuleEvent::Disconnected(_)
                | ModuleEvent::Acted(_)
                | ModuleEvent::UninstallRequested(_)
                | ModuleEvent::UninstallRefused(_)
                | ModuleEvent::UninstallAbandoned(_)
                | ModuleEvent::DataDeleted(_)
                | ModuleEvent::Uninstalled(_),
            )
            | FeatureEvent::Agent(_)
            | FeatureEvent::App(_)
            | FeatureEvent::Integration(_)
            | FeatureEvent::AccessRequest(_)
            | FeatureEvent::Factor(_)
            | FeatureEvent::AccessReview(_)
            | FeatureEvent::Home(_)
            | FeatureEvent::Keeper(_)
            | FeatureEvent::Customer(_),
        ) => Ok(()),
    }
}

/// Requires a permanent administrator for a change of an integration's service. The service has no grants, so the
/// guards that compare permissions would let every help desk pass.
#[deny(clippy::wildcard_enum_match_arm)]
fn require_may_change_service(policy: &Policy, event: &Event, ctx: &Context<'_>) -> Result<(), Refusal> {
    let Meaning::Changes(user, change) = meaning_of(event) else { return Ok(()) };
    let ends_service = match change {
        AccountChange::Profile(e) => e.kind != UserKind::Service,
        AccountChange::ScheduledDeletion => true,
        AccountChange::Suspension | AccountChange::Return | AccountChange::NewToken => false,
        AccountChange::Erasure
        | AccountChange::NewPassword
        | AccountChange::NewLink
        | AccountChange::RemovedPassword
        | AccountChange::RemovedFactor => return Ok(()),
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

/// Returns the integration whose folder contains a scope. For a new object it uses the parent, because the owner's
/// grant is issued before the policy has the object.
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

/// Refuses an eligibility that names a user, group or role of an integration. The integration controls its groups and
/// roles, so it could otherwise approve and extend escalations.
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
