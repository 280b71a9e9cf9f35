//! Imports grants from a file. A grant that exists already is left unchanged. One that differs only in its times is
//! replaced with `--update`, unless the file states it too.

use super::{
    Args, ImportContext, LineKind, ReportedLine,
    access::AccessImport,
    file, listed,
    report::{Entry, LineResult, Report},
    requests::{Tried, parts},
};
use crate::{
    app::App,
    cmd::{manage::grant::subject_ref, shared::times::now},
    exit::{Failure, Outcome},
};
use charter_api_types::{ChangeItem, GrantCreate, ItemOutcome, ItemResult};
use charter_events::{Affects, ChildTypes, Effect, PermissionKey, Timestamp};
use charter_import_files::Columns;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::HashMap;

pub(super) struct Grants;

/// A line that describes a grant.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Line {
    subject: String,
    #[serde(default)]
    role: Option<String>,
    #[serde(default)]
    permissions: Option<Vec<PermissionKey>>,
    #[serde(default)]
    scope: Option<String>,
    #[serde(default)]
    effect: Option<Effect>,
    #[serde(default, deserialize_with = "charter_events::written_time::optional_start")]
    not_before: Option<Timestamp>,
    #[serde(default, deserialize_with = "charter_events::written_time::optional_end")]
    expires_at: Option<Timestamp>,
    #[serde(default)]
    affects: Option<Affects>,
    #[serde(default)]
    child_types: Option<ChildTypes>,
}

impl Line {
    /// Says what a new grant does, so that an empty cell or a missing column is noticed.
    fn extent(&self) -> String {
        let place = if self.request().scope == "global" { " on the whole platform" } else { "" };
        format!("{}{place}, {}", self.effect.unwrap_or_default().as_str(), end_in_words(self.expires_at))
    }

    fn result(&self, result: &ItemResult, update: bool) -> LineResult {
        match result.outcome {
            ItemOutcome::Created => LineResult::created().with(Some(self.extent())),
            ItemOutcome::Changed if !update => LineResult::differs(&result.changed),
            ItemOutcome::Changed => LineResult::of(result).with(Some(format!("now {}", self.extent()))),
            _ if self.expires_at.is_some_and(|end| end <= now()) => {
                LineResult::skipped("its end has passed, so it gives nothing".to_owned())
            }
            _ => LineResult::of(result),
        }
    }

    fn request(&self) -> GrantCreate {
        GrantCreate {
            subject: subject_ref(&self.subject),
            role: self.role.clone(),
            permissions: self.permissions.clone(),
            scope: self.scope.clone().unwrap_or_else(|| "global".to_owned()),
            effect: self.effect,
            not_before: self.not_before,
            expires_at: self.expires_at,
            affects: self.affects,
            child_types: self.child_types,
        }
    }
}

impl ReportedLine for Line {
    const WHAT: &str = Columns::GRANTS.what;

    fn name(&self) -> String {
        let GrantCreate { subject, role, permissions, scope, .. } = self.request();
        let keys = permissions.unwrap_or_default().iter().map(ToString::to_string).collect::<Vec<_>>();
        let what = role.map_or_else(|| keys.join(" "), |role| format!("role {role}"));
        format!("{subject} {what} on {scope}")
    }
}

impl LineKind for Grants {
    type Line = Line;
    const COLUMNS: Columns = Columns::GRANTS;

    fn normalize(members: &mut Map<String, Value>) -> Result<(), String> {
        listed::grant(members)
    }

    fn unique(_: &Line) -> Option<String> {
        None
    }
}

/// Imports the lines of a file, all of which are valid.
pub(super) async fn import(app: &App, args: &Args, lines: Vec<file::Line<Line>>) -> Outcome {
    let context = ImportContext::new(app, args)?;
    let lines =
        side_by_side(lines.into_iter().filter_map(|line| Some((line.number, line.read.ok()?))).collect());
    let items: Vec<ChangeItem> = lines.iter().map(|(_, line)| line.request().into()).collect();
    let parts = parts(&items);
    let mut tried: Vec<Tried> = items.into_iter().map(|item| Tried { item, result: None }).collect();
    let bar = app.out.progress("importing", Some(lines.len() as u64));
    let mut import = AccessImport::default();
    let mut warnings = Vec::new();
    let mut stopped = None;
    for part in parts {
        bar.set_position(part.start as u64);
        match import.import(&context, None, tried.get_mut(part).unwrap_or_default()).await {
            Ok(of_part) => warnings.extend(of_part),
            Err(failure) => {
                if let Some(first) = tried.iter_mut().find(|tried| tried.result.is_none()) {
                    first.result = Some(Err(Failure::new(failure.exit, failure.message.clone())));
                }
                stopped = Some(failure);
                break;
            }
        }
    }
    bar.finish();
    let mut report = Report::new(Line::WHAT, args.dry_run);
    for ((number, line), Tried { result, .. }) in lines.into_iter().zip(tried) {
        report.add(match result {
            Some(result) => Entry::of(number, line.name(), result.map(|it| line.result(&it, args.update))),
            None => Entry::not_tried(number, line.name()),
        });
    }
    report.sort_by_line();
    report.print(app)?;
    warnings.iter().for_each(|warning| app.out.warn(&format!("warning: {warning}")));
    report.exit_unless_stopped(stopped)
}

/// Moves the lines with the same subject and scope behind the first of them, so that one request has them all.
fn side_by_side(mut lines: Vec<(u64, Line)>) -> Vec<(u64, Line)> {
    let mut first_lines = HashMap::new();
    lines.sort_by_cached_key(|(number, line)| {
        let GrantCreate { subject, scope, .. } = line.request();
        *first_lines.entry((subject, scope)).or_insert(*number)
    });
    lines
}

fn end_in_words(end: Option<Timestamp>) -> String {
    end.map_or_else(|| "without an end".to_owned(), |end| format!("until {end}"))
}
