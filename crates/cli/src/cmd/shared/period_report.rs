//! The report on periods of access, which looks the same from a server and from a file.

use super::{
    args::LimitArgs,
    heading::{Heading, HeadingArgs},
    times::{parse_first_version, parse_last_version},
};
use crate::{
    app::App,
    client::typed,
    exit::{Exit, Outcome},
    output::{Format, OWN_ROWS, TableLayout, column, csv_of_report, with_members},
};
use charter_api_types::{
    AccessPeriod, AccessPeriods, AuditActor, Change, GroupRef, PeriodCause, PeriodEligibility, PeriodGrant,
    ScopeRef,
};
use charter_events::PermissionKey;
use charter_policy::periods::PermissionSelection;
use charter_store::AsOf;
use serde_json::{Value, json};

/// The most permissions or grants that a cell of a table names.
const SHOWN_ITEMS_MAX: usize = 3;

const TABLE: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("USER", "/user").if_set(),
        column("OBJECT", "/object").if_set(),
        column("PERMISSIONS", "/permissions").if_set(),
        column("BEGAN", "/began/at"),
        column("BEGUN BY", "/began/text"),
        column("ENDED", "/ended/at"),
        column("ENDED BY", "/ended/text"),
        column("THROUGH", "/through"),
        column("NOTE", "/note").if_set(),
    ],
    name: "/user /object",
    view: None,
};

const FILE: TableLayout = TableLayout {
    columns: &[csv_of_report("periods")],
    view: Some(|row| Ok(file_row(&typed(row)?))),
    ..TABLE
};

#[derive(Debug, Clone, Copy, clap::Args)]
#[command(group = clap::ArgGroup::new("period_heading").arg("heading").requires("from"))]
pub(crate) struct PeriodArgs {
    /// List the periods of access from this offset, date or time on, or for a duration such as `30d`
    #[arg(long, value_name = "OFFSET|TIME", value_parser = parse_first_version)]
    pub(crate) from: Option<AsOf>,
    /// With `--from`: the last offset or date, or the time before which to stop [default: now]
    #[arg(long, value_name = "OFFSET|TIME", value_parser = parse_last_version, requires = "from")]
    pub(crate) to: Option<AsOf>,
    /// With `--from`: also count access to anything in the folder
    #[arg(long, requires = "from")]
    pub(crate) contents: bool,
    /// With `--from`: list each object in a folder separately
    #[arg(long, requires = "from")]
    pub(crate) every_place: bool,
    #[command(flatten)]
    heading: HeadingArgs,
}

/// A question as it was typed.
pub(crate) struct PeriodReport {
    pub(crate) user: Option<String>,
    pub(crate) permission: Option<PermissionSelection>,
    pub(crate) with: Option<PermissionKey>,
    pub(crate) eligible: bool,
    pub(crate) object: Option<String>,
    pub(crate) period: PeriodArgs,
    pub(crate) limit: LimitArgs,
}

impl PeriodReport {
    /// Prints the rows of all pages that were read. JSON is one document, so that the unknown times stay with the rows.
    pub(crate) fn print(&self, app: &App, mut answer: AccessPeriods, has_next_page: bool) -> Outcome {
        let limit = self.limit.limit;
        let has_more = has_next_page || answer.items.len() > limit;
        answer.items.truncate(limit);
        self.heading(&answer).cut(has_more, limit).print(app, self.period.heading)?;
        let is_incomplete = has_more || !answer.unknown.is_empty();
        let items = answer.items.iter();
        match app.out.format() {
            Format::Table | Format::Name => {
                app.out.rows(&TABLE, &items.map(|period| self.table_row(period)).collect::<Vec<_>>())?;
            }
            Format::Csv | Format::Jsonl => {
                app.out.incomplete_if(is_incomplete).many_rows(&FILE, &answer.items)?
            }
            Format::Json | Format::Yaml => {
                let mut document = json!({
                    "from": answer.from,
                    "to": answer.to,
                    "hash": answer.hash,
                    "unknown": answer.unknown,
                    "complete": !is_incomplete,
                    "items": answer.items,
                });
                if !answer.reused_names.is_empty() {
                    document = with_members(&document, [("reused_names", json!(answer.reused_names))]);
                }
                app.out.value(&document, String::new)?;
            }
        }
        Ok(Exit::Done)
    }

    fn question(&self, answer: &AccessPeriods) -> String {
        let place = match (&self.object, self.has_several_places()) {
            (Some(object), true) => format!("on {object}, or on anything in it"),
            (Some(object), false) => format!("on {object}"),
            (None, true) => "anywhere".to_owned(),
            (None, false) => "platform-wide".to_owned(),
        };
        let permission = match (&self.permission, &self.with) {
            (None, _) => "access".to_owned(),
            (Some(first), Some(second)) => format!("both {first} and {second}"),
            (Some(PermissionSelection::Key(key)), None) => key.to_string(),
            (Some(PermissionSelection::Wildcard(pattern)), None) => format!("any permission of {pattern}"),
            (Some(PermissionSelection::Role(role)), None) => {
                format!("any permission of the role {role} ({})", answer.role_permissions.join(", "))
            }
            (Some(PermissionSelection::Privileged), None) => "a privileged permission".to_owned(),
        };
        match &self.user {
            Some(user) if self.lists_eligibilities() => {
                format!("When did or could {user} have {permission} {place}?")
            }
            Some(user) => format!("When did {user} have {permission} {place}?"),
            None if self.eligible => format!("Who could escalate to {permission} {place}, or approve that?"),
            None if self.lists_eligibilities() => {
                format!("Who had {permission} {place}, or could escalate to one or approve that?")
            }
            None => format!("Who had {permission} {place}?"),
        }
    }

    fn lists_eligibilities(&self) -> bool {
        self.eligible || self.permission == Some(PermissionSelection::Privileged)
    }

    fn heading(&self, answer: &AccessPeriods) -> Heading {
        let mut heading = Heading::new(self.question(answer))
            .period(Some(AsOf::Time(answer.from.at)), Some(AsOf::Time(answer.to.at)))
            .version(Some(answer.to.policy_version))
            .hash(answer.hash)
            .reused_names(&answer.reused_names)
            .caveat("Actual use. The report shows what was allowed, and not what was done.");
        if matches!(self.permission, Some(PermissionSelection::Role(_))) {
            heading = heading.caveat("Permissions that the role had lost by the end of the period.");
        }
        if self.lists_eligibilities() {
            heading = heading.caveat("Whether a deny or a ceiling would have limited an escalation.");
        }
        for gap in &answer.unknown {
            let why = match gap.restore {
                Some(_) => "a backup was restored",
                None if gap.file_ends => "the file ends",
                None => "events were lost",
            };
            heading = heading
                .omission(format!("Access from {} to {} is unknown, because {why}.", gap.from, gap.to));
        }
        if self.user.is_some() && self.has_several_places() && !self.period.every_place {
            heading = heading.omission(
                "Objects that only inherited the access to their parent. `--every-place` lists those objects.",
            );
        }
        heading
    }

    fn has_several_places(&self) -> bool {
        self.period.contents || (self.user.is_some() && self.object.is_none() && !self.lists_eligibilities())
    }

    /// Leaves out the cells that the question already answers.
    fn table_row(&self, period: &AccessPeriod) -> Value {
        let permissions = shortened(period.permissions.iter().map(ToString::to_string).collect());
        let began = period.began.as_ref().map(|cause| cause_cells(cause, Change::Gained));
        let partial = period.partial.then_some("at times only a part of the folder");
        let notes: Vec<&str> =
            partial.into_iter().chain(period.clock_corrected.then_some("clock corrected")).collect();
        json!({
            "user": self.user.is_none().then(|| period.user.to_string()),
            "object": (self.user.is_some() || self.period.every_place || self.eligible).then(|| scope_name(&period.scope)),
            "permissions": (!matches!(self.permission, Some(PermissionSelection::Key(_)))).then_some(permissions),
            "began": began.map_or_else(|| json!({"at": "earlier"}), |cells| json!(cells)),
            "ended": period.ended.as_ref().map(|cause| cause_cells(cause, Change::Lost)),
            "through": shortened(through(period, Detail::WithOrigin)),
            "note": (!notes.is_empty()).then_some(notes),
        })
    }
}

fn shortened(mut items: Vec<String>) -> Vec<String> {
    if items.len() > SHOWN_ITEMS_MAX {
        items.truncate(SHOWN_ITEMS_MAX);
        items.push("and more".to_owned());
    }
    items
}

/// Returns the columns of a file that are sentences.
fn file_row(period: &AccessPeriod) -> Value {
    let began = period.began.as_ref().map(|cause| cause_cells(cause, Change::Gained));
    let ended = period.ended.as_ref().map(|cause| cause_cells(cause, Change::Lost));
    json!({
        "began_cause": began.as_ref().map(|it| &it.cause),
        "began_by": began.as_ref().map(|it| &it.by),
        "ended_cause": ended.as_ref().map(|it| &it.cause),
        "ended_by": ended.as_ref().map(|it| &it.by),
        "through": through(period, Detail::Source),
        "given_by": through(period, Detail::WithOrigin),
    })
}

/// A grant's start or expiry has no actor, so the cells name who issued the grant, and their reason.
fn cause_cells(cause: &PeriodCause, change: Change) -> CauseCells {
    let (what, actor) = match (&cause.command, cause.grants.first()) {
        (Some(command), _) => (command.type_name.as_str(), Some(&command.actor)),
        (None, Some(grant)) => (boundary_name(grant, change), Some(&grant.issued_by)),
        (None, None) => ("time", None),
    };
    let by = actor.map(actor_name);
    let preposition = if cause.command.is_some() { "by" } else { "from" };
    let person = by.as_ref().map(|name| format!(" {preposition} {name}")).unwrap_or_default();
    let reason = cause.reason.as_ref().map(|reason| format!(": \"{reason}\"")).unwrap_or_default();
    CauseCells { at: cause.at, text: format!("{what}{person}{reason}"), cause: what.to_owned(), by }
}

#[derive(serde::Serialize)]
struct CauseCells {
    at: charter_events::Timestamp,
    text: String,
    cause: String,
    by: Option<String>,
}

fn boundary_name(grant: &PeriodGrant, change: Change) -> &'static str {
    match (change, grant.kind == "deny") {
        (Change::Gained, false) => "start of a grant",
        (Change::Gained, true) => "expiry of a deny",
        (Change::Lost, false) => "expiry of a grant",
        (Change::Lost, true) => "start of a deny",
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    Source,
    /// Also who gave it, and who added the user to its group. What began the period may have been another grant.
    WithOrigin,
}

fn through(period: &AccessPeriod, detail: Detail) -> Vec<String> {
    let describe = |source: String, origin: String, group: Option<&GroupRef>| {
        let of_group = period.memberships.iter().filter(|it| group.is_some_and(|group| group.id == it.group));
        let added = of_group.map(|it| format!("added to the group by {}", it.origin));
        let parts: Vec<String> = [origin].into_iter().chain(added).collect();
        if detail == Detail::Source { source } else { format!("{source} ({})", parts.join("; ")) }
    };
    let grants = period.through.iter().map(|it| describe(source(it), origin(it), it.group.as_ref()));
    let eligibility = period.eligibility.iter().map(|it| {
        describe(eligibility_source(it, &period.scope), format!("from {}", it.origin), it.group.as_ref())
    });
    grants.chain(eligibility).chain(period.through_more.then(|| "and more".to_owned())).collect()
}

fn eligibility_source(it: &PeriodEligibility, scope: &ScopeRef) -> String {
    let lets = match it.lets.as_str() {
        "request" => "may request",
        "break_glass" => "may use break-glass for",
        "approve" => "may approve or oversee",
        _ => "may escalate to",
    };
    let group = it.group.as_ref().map(|group| format!(", in group {}", group.slug)).unwrap_or_default();
    format!("{lets} role {} on {}{group}", it.role.slug, scope_name(scope))
}

fn source(grant: &PeriodGrant) -> String {
    let content =
        grant.role.as_ref().map_or_else(|| "grant".to_owned(), |role| format!("role {}", role.slug));
    let group = grant.group.as_ref().map(|group| format!(" of group {}", group.slug)).unwrap_or_default();
    format!("{content}{group} on {}", scope_name(&grant.scope))
}

fn origin(grant: &PeriodGrant) -> String {
    let reason = grant.reason.as_ref().map(|reason| format!(": \"{reason}\"")).unwrap_or_default();
    format!("from {} at {:.19}Z{reason}", grant.issued_by, grant.issued_at.to_string())
}

/// A module has no prefix here, because programs read this column.
fn actor_name(actor: &AuditActor) -> String {
    actor.module.clone().unwrap_or_else(|| actor.to_string())
}

fn scope_name(scope: &ScopeRef) -> String {
    match scope {
        ScopeRef::Object { object } => object.to_string(),
        ScopeRef::Global => "global".to_owned(),
        ScopeRef::Hidden => "hidden".to_owned(),
    }
}
