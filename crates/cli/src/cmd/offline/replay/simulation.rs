//! Simulates items of `POST /changes` at a version of a log: decides one after another on a copy of the policy.

use crate::exit::{Failure, Outcome, ResultExt};
use charter_api_types::{ChangeItem, UserItem};
use charter_commands::{
    ApplyChanges, Command, Context, Limits, ReactivateUser, Refusal, ScheduleDeletion, SuspendUser, decide,
    goals::RoleName,
};
use charter_events::{Event, EventMeta, ObjectType, Timestamp, UserId};
use charter_http::handler_parts::{Lookup, goal_of};
use charter_http_core::config::DELETION_GRACE_MICROSECONDS;
use charter_policy::{Caller, Policy};
use serde_json::{Map, Value};
use std::{
    cell::OnceCell,
    io::{BufRead, Read},
};
use uuid::Uuid;

const LINE_BYTES_MAX: u64 = 1024 * 1024;
const LINES_MAX: usize = 10_000;

/// A line of the file: an item, and its caller in the further member `as`.
pub(super) struct Line {
    number: u64,
    /// The user for whom all guards apply. Without a user, the system is the caller, and no guard applies.
    pub(super) caller: Option<UserId>,
    item: ChangeItem,
}

/// The result of one line.
pub(super) struct Simulated {
    pub(super) line: u64,
    /// The kind of the item, such as `grant` or `remove grant`.
    pub(super) item: String,
    /// The events that it would append, or the refusal. After a refusal, later lines are decided without it.
    pub(super) outcome: Result<Vec<Event>, Refusal>,
}

fn invalid(line: u64, why: impl std::fmt::Display) -> Failure {
    Failure::usage(format!("line {line} is not a valid item: {why}"))
}

/// Reads one JSON object from each line that is not empty.
pub(super) fn read(input: &mut dyn BufRead) -> Outcome<Vec<Line>> {
    let mut lines = Vec::new();
    let mut text = Vec::new();
    for number in 1.. {
        text.clear();
        if input.take(LINE_BYTES_MAX + 1).read_until(b'\n', &mut text).context("read the file")? == 0 {
            break;
        }
        if text.len() as u64 > LINE_BYTES_MAX {
            return Err(invalid(number, format!("it is longer than {LINE_BYTES_MAX} bytes")));
        }
        if text.trim_ascii().is_empty() {
            continue;
        }
        if lines.len() == LINES_MAX {
            return Err(invalid(number, format!("at most {LINES_MAX} items are simulated at once")));
        }
        lines.push(parse_line(number, &text).map_err(|error| invalid(number, error))?);
    }
    Ok(lines)
}

fn parse_line(number: u64, text: &[u8]) -> serde_json::Result<Line> {
    let mut members: Map<String, Value> = serde_json::from_slice(text)?;
    let caller = serde_json::from_value(members.remove("as").unwrap_or_default())?;
    Ok(Line { number, caller, item: serde_json::from_value(members.into())? })
}

/// Decides the lines with the default limits, and applies their events to the policy.
pub(super) fn simulate(policy: &mut Policy, now: Timestamp, lines: &[Line]) -> Outcome<Vec<Simulated>> {
    let limits = Limits::default();
    // With sequential ids, the same file always has the same result. A log's ids differ, because they contain a time.
    let mut last_id = 0;
    let mut next_id = || {
        last_id += 1;
        Uuid::from_u128(last_id)
    };
    let mut simulated = Vec::with_capacity(lines.len());
    for line in lines {
        let caller = line.caller.map_or(Caller::System, Caller::of);
        let command =
            command_of(&Names { policy, caller: &caller, unknown_user: OnceCell::new() }, line, now)?;
        let decided = decide(policy, &command, &mut Context::new(&caller, now, &mut next_id, &limits));
        let outcome = decided.map(|decided| decided.events);
        let actor = caller.attribution(policy);
        for event in outcome.iter().flatten() {
            let offset = policy.version().plus(1).ok_or_else(|| Failure::error("no offsets are left"))?;
            let meta = EventMeta { offset, recorded_at: now, actor: actor.clone() };
            policy.apply(&meta, event).context("apply a simulated event")?;
        }
        let verb = if line.item.remove { "remove " } else { "" };
        simulated.push(Simulated {
            line: line.number,
            item: format!("{verb}{}", line.item.kinds().concat()),
            outcome,
        });
    }
    Ok(simulated)
}

fn command_of(names: &Names<'_>, line: &Line, now: Timestamp) -> Outcome<Command> {
    if let Some(user) = line.item.user.as_ref().filter(|_| line.item.kinds().len() == 1) {
        let why = "the log encrypts the names of users, so a `user` needs the user's id as `external_id`, and has \
                   either `active` or `remove`";
        return command_of_user(user, line.item.remove, now).ok_or_else(|| invalid(line.number, why));
    }
    let goal = goal_of(names, &line.item).map_err(|problem| {
        let member =
            problem.field().filter(|it| !it.is_empty()).map(|it| format!("{it}: ")).unwrap_or_default();
        invalid(line.number, format!("{member}{}", problem.detail().unwrap_or_default()))
    })?;
    match names.unknown_user.get() {
        Some(name) => Err(invalid(line.number, format!("there is no user `{name}`: name them by their id"))),
        None => Ok(ApplyChanges { items: vec![goal] }.into()),
    }
}

fn command_of_user(item: &UserItem, remove: bool, now: Timestamp) -> Option<Command> {
    let mut plain = UserItem::new(item.external_id.clone());
    plain.active = item.active;
    let user: UserId = item.external_id.as_str().parse().ok().filter(|_| plain == *item)?;
    let erase_at = now.saturating_add_micros(DELETION_GRACE_MICROSECONDS);
    match (item.active, remove) {
        (Some(true), false) => Some(ReactivateUser { user }.into()),
        (Some(false), false) => Some(SuspendUser { user }.into()),
        (None, true) => Some(ScheduleDeletion { user, erase_at }.into()),
        _ => None,
    }
}

/// Looks names up in a policy, which knows users only by their ids.
struct Names<'a> {
    policy: &'a Policy,
    caller: &'a Caller,
    /// The first name that found no user. Taking something from that user would otherwise seem to change nothing.
    unknown_user: OnceCell<String>,
}

impl Lookup for Names<'_> {
    fn user_id(&self, name: &str) -> UserId {
        let user = name.parse().ok().filter(|user| self.policy.user(*user).is_some());
        user.unwrap_or_else(|| {
            self.unknown_user.get_or_init(|| name.to_owned());
            UserId::UNKNOWN
        })
    }

    fn role_name(&self, text: &str) -> RoleName {
        self.policy.resolve_role(text).map_or_else(|| RoleName::Slug(text.to_owned()), RoleName::Id)
    }

    fn stored_type(&self, name: &ObjectType) -> ObjectType {
        name.clone()
    }

    fn own_service(&self) -> Option<UserId> {
        self.policy.integration_served_by(self.caller).map(|integration| integration.service)
    }
}
