//! The report on periods of access, which looks the same from a server and from a file.

use super::{
    heading::{Heading, HeadingArgs},
    table_layouts::set,
    times::{parse_first_version, parse_last_version},
};
use crate::{
    app::App,
    exit::{Exit, Outcome, ResultExt},
    output::{Format, TableLayout, as_sent, column},
};
use charter_api_types::{
    AccessPeriod, AccessPeriods, AuditActor, Change, PeriodCause, PeriodGrant, ScopeRef,
};
use charter_events::PermissionKey;
use charter_store::AsOf;
use serde_json::{Value, json};

/// The most permissions or grants that a cell of a table names.
const SHOWN_ITEMS_MAX: usize = 3;

const TABLE: TableLayout = TableLayout {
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
    view: as_sent,
};

const FILE: TableLayout = TableLayout {
    columns: &[
        column("USER", "/user"),
        column("USER ID", "/user_id"),
        column("OBJECT", "/object"),
        column("PERMISSIONS", "/permissions"),
        column("BEGAN", "/began/at"),
        column("BEGAN VERSION", "/began/version"),
        column("BEGAN CAUSE", "/began/cause"),
        column("BEGAN BY", "/began/by"),
        column("BEGAN REASON", "/began/reason"),
        column("ENDED", "/ended/at"),
        column("ENDED VERSION", "/ended/version"),
        column("ENDED CAUSE", "/ended/cause"),
        column("ENDED BY", "/ended/by"),
        column("ENDED REASON", "/ended/reason"),
        column("THROUGH", "/through"),
        column("PARTIAL", "/partial"),
        column("CLOCK CORRECTED", "/clock_corrected"),
        column("GIVEN BY", "/given_by"),
    ],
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
    pub(crate) permission: Option<PermissionKey>,
    pub(crate) object: Option<String>,
    pub(crate) period: PeriodArgs,
    pub(crate) limit: usize,
}

impl PeriodReport {
    /// Prints the rows of all pages that were read. JSON is one document, so that the unknown times stay with the rows.
    pub(crate) fn print(&self, app: &App, mut answer: AccessPeriods, has_next_page: bool) -> Outcome {
        let has_more = has_next_page || answer.items.len() > self.limit;
        answer.items.truncate(self.limit);
        self.heading(&answer).cut(has_more, self.limit).print(app, self.period.heading)?;
        let is_incomplete = has_more || !answer.unknown.is_empty();
        let items = answer.items.iter();
        match app.out.format() {
            Format::Table | Format::Name => {
                app.out.rows(&TABLE, &items.map(|period| self.table_row(period)).collect::<Vec<_>>())?;
            }
            Format::Csv => {
                app.out.incomplete_if(is_incomplete).rows(&FILE, &items.map(file_row).collect::<Vec<_>>())?
            }
            Format::Jsonl => {
                let rows: Result<Vec<Value>, _> = items.map(serde_json::to_value).collect();
                app.out.rows(&FILE, &rows.context("write JSON")?)?;
            }
            Format::Json | Format::Yaml => {
                let mut document = json!({
                    "from": answer.from,
                    "to": answer.to,
                    "unknown": answer.unknown,
                    "complete": !is_incomplete,
                    "items": answer.items,
                });
                if !answer.reused_names.is_empty() {
                    set(&mut document, "reused_names", json!(answer.reused_names));
                }
                app.out.value(&document, String::new)?;
            }
        }
        Ok(Exit::Done)
    }

    fn heading(&self, answer: &AccessPeriods) -> Heading {
        let place = match (&self.object, self.has_several_places()) {
            (Some(object), true) => format!("on {object}, or on anything in it"),
            (Some(object), false) => format!("on {object}"),
            (None, true) => "anywhere".to_owned(),
            (None, false) => "platform-wide".to_owned(),
        };
        let permission = self.permission.as_ref().map_or("access", PermissionKey::as_str);
        let question = match &self.user {
            Some(user) => format!("When did {user} have {permission} {place}?"),
            None => format!("Who had {permission} {place}?"),
        };
        let mut heading = Heading::new(question)
            .period(Some(AsOf::Time(answer.from.at)), Some(AsOf::Time(answer.to.at)))
            .version(Some(answer.to.policy_version))
            .reused_names(&answer.reused_names)
            .caveat("Actual use. The report shows what was allowed, and not what was done.");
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

    const fn has_several_places(&self) -> bool {
        self.period.contents || (self.user.is_some() && self.object.is_none())
    }

    /// Leaves out the cells that the question already answers.
    fn table_row(&self, period: &AccessPeriod) -> Value {
        let permissions = shortened(period.permissions.iter().map(ToString::to_string).collect());
        let began = period.began.as_ref().map(|cause| cause_cells(cause, Change::Gained));
        let began = began.unwrap_or_else(|| json!({"at": "earlier"}));
        let partial = period.partial.then_some("at times only a part of the folder");
        let notes: Vec<&str> =
            partial.into_iter().chain(period.clock_corrected.then_some("clock corrected")).collect();
        json!({
            "user": self.user.is_none().then(|| period.user.to_string()),
            "object": (self.user.is_some() || self.period.every_place).then(|| scope_name(&period.scope)),
            "permissions": self.permission.is_none().then_some(permissions),
            "began": began,
            "ended": period.ended.as_ref().map(|cause| cause_cells(cause, Change::Lost)),
            "through": shortened(through(period, with_origin)),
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

fn file_row(period: &AccessPeriod) -> Value {
    json!({
        "user": period.user.to_string(),
        "user_id": period.user.id,
        "object": scope_name(&period.scope),
        "permissions": period.permissions,
        "began": period.began.as_ref().map(|cause| cause_cells(cause, Change::Gained)),
        "ended": period.ended.as_ref().map(|cause| cause_cells(cause, Change::Lost)),
        "through": through(period, |_, grant| source(grant)),
        "given_by": through(period, with_origin),
        "partial": period.partial,
        "clock_corrected": period.clock_corrected,
    })
}

/// A grant's start or expiry has no actor, so the cells name who issued the grant, and their reason.
fn cause_cells(cause: &PeriodCause, change: Change) -> Value {
    let (what, actor) = match (&cause.command, cause.grants.first()) {
        (Some(command), _) => (command.type_name.as_str(), Some(&command.actor)),
        (None, Some(grant)) => (boundary_name(grant, change), Some(&grant.issued_by)),
        (None, None) => ("time", None),
    };
    let by = actor.map(actor_name);
    let preposition = if cause.command.is_some() { "by" } else { "from" };
    let person = by.as_ref().map(|name| format!(" {preposition} {name}")).unwrap_or_default();
    let reason = cause.reason.as_ref().map(|reason| format!(": \"{reason}\"")).unwrap_or_default();
    json!({
        "at": cause.at,
        "version": cause.policy_version,
        "text": format!("{what}{person}{reason}"),
        "cause": what,
        "by": by,
        "reason": cause.reason,
    })
}

fn boundary_name(grant: &PeriodGrant, change: Change) -> &'static str {
    match (change, grant.kind == "deny") {
        (Change::Gained, false) => "start of a grant",
        (Change::Gained, true) => "expiry of a deny",
        (Change::Lost, false) => "expiry of a grant",
        (Change::Lost, true) => "start of a deny",
    }
}

fn through(period: &AccessPeriod, describe: impl Fn(&AccessPeriod, &PeriodGrant) -> String) -> Vec<String> {
    let grants = period.through.iter().map(|grant| describe(period, grant));
    grants.chain(period.through_more.then(|| "and more".to_owned())).collect()
}

fn source(grant: &PeriodGrant) -> String {
    let content =
        grant.role.as_ref().map_or_else(|| "grant".to_owned(), |role| format!("role {}", role.slug));
    let group = grant.group.as_ref().map(|group| format!(" of group {}", group.slug)).unwrap_or_default();
    format!("{content}{group} on {}", scope_name(&grant.scope))
}

/// Names who gave a grant and who added the user to its group. What began the period may have been another grant.
fn with_origin(period: &AccessPeriod, grant: &PeriodGrant) -> String {
    let reason = grant.reason.as_ref().map(|reason| format!(": \"{reason}\"")).unwrap_or_default();
    let mut parts = vec![format!("from {} at {:.19}Z{reason}", grant.issued_by, grant.issued_at.to_string())];
    let of_group =
        period.memberships.iter().filter(|it| grant.group.as_ref().is_some_and(|group| group.id == it.group));
    parts.extend(of_group.map(|it| format!("added to the group by {}", it.origin)));
    format!("{} ({})", source(grant), parts.join("; "))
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
