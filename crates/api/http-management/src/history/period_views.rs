//! Converts periods of access to API responses. The offline tool prints the same form.

use charter_api_types as dto;
use charter_events::{Actor, UserId};
use charter_policy::periods::{Named, NamedObject, Period, PeriodCause, PeriodGrant};
use charter_replay_tools::periods::{Periods, ResolvedSpan};
use std::collections::BTreeSet;

/// Returns all users whom a page names.
pub fn users_in_periods(periods: &Periods) -> BTreeSet<UserId> {
    let mut users = BTreeSet::new();
    for period in &periods.page.periods {
        let causes = || period.began.iter().chain(&period.ended);
        let grants = causes().flat_map(|cause| &cause.grants).chain(&period.through);
        let commands = causes().filter_map(|cause| cause.command.as_ref());
        users.insert(period.user);
        users.extend(grants.filter_map(|grant| user_of(&grant.issued_by)));
        users.extend(commands.filter_map(|command| user_of(&command.actor)));
    }
    users
}

/// Converts a page, without its cursor and its commands.
pub fn periods_response(
    span: &ResolvedSpan,
    periods: &Periods,
    name: &dyn Fn(UserId) -> dto::UserRef,
) -> dto::AccessPeriods {
    let views = Views { periods, name };
    let unknown = span.unknown.iter().map(|gap| dto::UnknownSpan {
        from: gap.from,
        to: gap.to,
        restore: gap.restore,
        file_ends: gap.file_ends,
    });
    dto::AccessPeriods {
        from: dto::SpanEnd { at: span.from, policy_version: span.states.first.version },
        to: dto::SpanEnd { at: span.to, policy_version: span.states.last.version },
        unknown: unknown.collect(),
        items: periods.page.periods.iter().map(|period| views.period(period)).collect(),
        commands: Vec::new(),
        next: None,
    }
}

struct Views<'a> {
    periods: &'a Periods,
    name: &'a dyn Fn(UserId) -> dto::UserRef,
}

impl Views<'_> {
    fn period(&self, period: &Period) -> dto::AccessPeriod {
        dto::AccessPeriod {
            user: (self.name)(period.user),
            scope: scope(period.object.as_ref()),
            permissions: period.permissions.clone(),
            began: period.began.as_ref().map(|cause| self.cause(cause)),
            ended: period.ended.as_ref().map(|cause| self.cause(cause)),
            ended_because: period.ended_because.map(|reason| reason.as_str().to_owned()),
            through: period.through.iter().map(|grant| self.grant(grant)).collect(),
            through_more: period.through_more,
            partial: period.partial,
            clock_corrected: period.clock_corrected,
        }
    }

    fn cause(&self, cause: &PeriodCause) -> dto::PeriodCause {
        let reason = match &cause.command {
            Some(command) => command.reason.clone(),
            None => cause.grants.first().and_then(|grant| self.periods.reasons.get(&grant.id)?.clone()),
        };
        let command = cause.command.as_ref().map(|command| dto::PeriodCommand {
            first_offset: command.first_offset,
            offset: command.offset,
            type_name: command.type_name.to_owned(),
            actor: dto::AuditActor {
                through: command.application.as_ref().map(ToString::to_string),
                ..self.actor(&command.actor)
            },
        });
        let grants = cause.grants.iter().map(|grant| self.grant(grant)).collect();
        dto::PeriodCause { at: cause.at, policy_version: cause.version, command, grants, reason }
    }

    fn grant(&self, grant: &PeriodGrant) -> dto::PeriodGrant {
        dto::PeriodGrant {
            id: grant.id,
            kind: grant.kind.as_str().to_owned(),
            group: grant.group.clone().map(|Named { id, slug, name }| dto::GroupRef { id, slug, name }),
            role: grant.role.clone().map(|Named { id, slug, name }| dto::RoleRef { id, slug, name }),
            scope: scope(grant.object.as_ref()),
            expires_at: grant.expires_at,
            issued_at: grant.issued_at,
            issued_by: self.actor(&grant.issued_by),
        }
    }

    fn actor(&self, actor: &Actor) -> dto::AuditActor {
        let kind = match actor {
            Actor::User(_) => "user",
            Actor::Service(_) => "service",
            Actor::Module(_) => "module",
            Actor::System => "system",
        };
        dto::AuditActor {
            kind: kind.to_owned(),
            user: user_of(actor).map(self.name),
            module: if let Actor::Module(module) = actor { Some(module.to_string()) } else { None },
            through: None,
        }
    }
}

const fn user_of(actor: &Actor) -> Option<UserId> {
    match actor {
        Actor::User(user) | Actor::Service(user) => Some(*user),
        Actor::Module(_) | Actor::System => None,
    }
}

fn scope(object: Option<&NamedObject>) -> dto::ScopeRef {
    let Some(NamedObject { id, object_type, external_id, name, path, container }) = object.cloned() else {
        return dto::ScopeRef::Global;
    };
    let path = path.into_iter().map(Some).collect();
    dto::ScopeRef::Object { object: dto::ObjectRef { id, object_type, external_id, name, path, container } }
}
