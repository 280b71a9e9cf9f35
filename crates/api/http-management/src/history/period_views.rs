//! Converts periods of access to API responses. The offline tool prints the same form.

use charter_api_types as dto;
use charter_events::{Actor, GroupId, Offset, RoleId, UserId};
use charter_http::views::access::origins::{self, user_of};
use charter_policy::{
    Approval, Policy,
    periods::{Named, NamedObject, Period, PeriodCause, PeriodEligibility, PeriodGrant, PeriodMembership},
};
use charter_replay_tools::periods::{Periods, ResolvedSpan};
use std::collections::BTreeSet;

/// Returns all users whom a page names.
pub fn users_in_periods(periods: &Periods, newest: &Policy) -> BTreeSet<UserId> {
    let mut users: BTreeSet<UserId> =
        periods.origins.values().filter_map(|it| user_of(&it.command.actor)).collect();
    for period in &periods.page.periods {
        let causes = || period.began.iter().chain(&period.ended);
        let grants = causes().flat_map(|cause| &cause.grants).chain(&period.through);
        let commands = causes().filter_map(|cause| cause.command.as_ref());
        users.insert(period.user);
        for grant in grants {
            users.extend(user_of(&grant.issued_by));
            users.extend(approval_of(newest, grant, period.user).into_iter().flat_map(|it| it.approvers));
        }
        users.extend(commands.filter_map(|command| user_of(&command.actor)));
    }
    users
}

fn approval_of(newest: &Policy, grant: &PeriodGrant, user: UserId) -> Option<Approval> {
    newest.approval_of_grant(grant.id, user, grant.issued_at)
}

pub(super) fn approval(found: &Approval, name: &dyn Fn(UserId) -> dto::UserRef) -> dto::Approval {
    dto::Approval {
        request: found.request,
        kind: found.kind.as_str().to_owned(),
        approved_by: found.approvers.iter().copied().map(name).collect(),
        grant: found.grant,
    }
}

/// Converts a page, without its cursor and its commands.
pub fn periods_response(
    span: &ResolvedSpan,
    periods: &Periods,
    newest: &Policy,
    name: &dyn Fn(UserId) -> dto::UserRef,
) -> dto::AccessPeriods {
    let views = Views { periods, newest, name };
    let unknown = span.unknown.iter().map(|gap| dto::UnknownSpan {
        from: gap.from,
        to: gap.to,
        restore: gap.restore,
        file_ends: gap.file_ends,
    });
    dto::AccessPeriods {
        from: dto::SpanEnd { at: span.from, policy_version: span.states.first.version },
        to: dto::SpanEnd { at: span.to, policy_version: span.states.last.version },
        hash: Some(span.last_head.hash),
        role_permissions: Vec::new(),
        read_to: None,
        unknown: unknown.collect(),
        items: periods.page.periods.iter().map(|period| views.period(period)).collect(),
        reused_names: Vec::new(),
        commands: Vec::new(),
        next: None,
    }
}

struct Views<'a> {
    periods: &'a Periods,
    newest: &'a Policy,
    name: &'a dyn Fn(UserId) -> dto::UserRef,
}

impl Views<'_> {
    fn period(&self, period: &Period) -> dto::AccessPeriod {
        dto::AccessPeriod {
            user: (self.name)(period.user),
            scope: scope(period.object.as_ref()),
            permissions: period.permissions.clone(),
            began: period.began.as_ref().map(|cause| self.cause(cause, period.user)),
            ended: period.ended.as_ref().map(|cause| self.cause(cause, period.user)),
            ended_because: period.ended_because.map(|reason| reason.as_str().to_owned()),
            through: period.through.iter().map(|grant| self.grant(grant, period.user)).collect(),
            through_more: period.through_more,
            memberships: period.memberships.iter().filter_map(|it| self.membership(it)).collect(),
            partial: period.partial,
            clock_corrected: period.clock_corrected,
            eligibility: period.eligibility.as_ref().and_then(|it| self.eligibility(it)),
        }
    }

    fn eligibility(&self, it: &PeriodEligibility) -> Option<dto::PeriodEligibility> {
        Some(dto::PeriodEligibility {
            id: it.id.as_uuid(),
            lets: it.lets.as_str().to_owned(),
            group: it.group.clone().map(group),
            role: role(it.role.clone()),
            origin: self.origin(it.origin, None)?,
        })
    }

    fn cause(&self, cause: &PeriodCause, user: UserId) -> dto::PeriodCause {
        let reason = match &cause.command {
            Some(command) => command.reason.clone(),
            None => cause.grants.first().and_then(|grant| self.reason_of(grant)),
        };
        let command = cause.command.as_ref().map(|command| dto::PeriodCommand {
            id: Some(command.id),
            first_offset: command.first_offset,
            offset: command.offset,
            type_name: command.type_name.to_owned(),
            actor: dto::AuditActor {
                through: command.application.as_ref().map(ToString::to_string),
                ..self.actor(&command.actor)
            },
        });
        let grants = cause.grants.iter().map(|grant| self.grant(grant, user)).collect();
        dto::PeriodCause { at: cause.at, policy_version: cause.version, command, grants, reason }
    }

    fn grant(&self, grant: &PeriodGrant, user: UserId) -> dto::PeriodGrant {
        dto::PeriodGrant {
            id: grant.id,
            kind: grant.kind.as_str().to_owned(),
            group: grant.group.clone().map(group),
            role: grant.role.clone().map(role),
            scope: scope(grant.object.as_ref()),
            expires_at: grant.expires_at,
            issued_at: grant.issued_at,
            issued_by: self.actor(&grant.issued_by),
            approval: approval_of(self.newest, grant, user).map(|found| approval(&found, self.name)),
            reason: self.reason_of(grant),
        }
    }

    fn actor(&self, actor: &Actor) -> dto::AuditActor {
        origins::actor(actor, self.name)
    }

    fn origin(&self, offset: Offset, reason_of_request: Option<String>) -> Option<dto::Origin> {
        Some(origins::origin(self.periods.origins.get(&offset)?, reason_of_request, self.name))
    }

    fn reason_of(&self, grant: &PeriodGrant) -> Option<String> {
        self.origin(grant.origin, grant.reason_of_request.clone())?.reason
    }

    fn membership(&self, it: &PeriodMembership) -> Option<dto::PeriodMembership> {
        Some(dto::PeriodMembership { group: it.group, origin: self.origin(it.origin, None)? })
    }
}

fn group(Named { id, slug, name }: Named<GroupId>) -> dto::GroupRef {
    dto::GroupRef { id, slug, name }
}

fn role(Named { id, slug, name }: Named<RoleId>) -> dto::RoleRef {
    dto::RoleRef { id, slug, name }
}

fn scope(object: Option<&NamedObject>) -> dto::ScopeRef {
    let Some(NamedObject { id, object_type, external_id, name, path, container }) = object.cloned() else {
        return dto::ScopeRef::Global;
    };
    let path = path.into_iter().map(Some).collect();
    dto::ScopeRef::Object { object: dto::ObjectRef { id, object_type, external_id, name, path, container } }
}
