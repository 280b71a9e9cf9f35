//! Imports groups and their members from a file. Members are only added: those that are missing in the file stay.

use super::{ImportContext, ImportKind, LineKind, ReportedLine, listed, report::LineResult};
use crate::{
    client::route,
    exit::{Failure, Outcome},
};
use charter_api_types::GroupPatch;
use charter_events::{DisplayName, QualifiedSlug};
use charter_import_files::Columns;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::collections::{HashMap, HashSet};

const MEMBERS_MAX: usize = 100_000;

/// Imports groups. A group may occur in several lines, each with some of its members.
#[derive(Default)]
pub(super) struct Groups {
    /// The members of the groups met so far, by username and by id.
    members: HashMap<QualifiedSlug, HashSet<String>>,
}

/// A line that describes a group, or some of its members.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Line {
    pub(super) slug: QualifiedSlug,
    #[serde(default)]
    pub(super) name: Option<DisplayName>,
    #[serde(default)]
    pub(super) members: Vec<String>,
}

impl ReportedLine for Line {
    const WHAT: &str = Columns::GROUPS.what;

    fn name(&self) -> String {
        self.slug.to_string()
    }
}

impl LineKind for Groups {
    type Line = Line;
    const COLUMNS: Columns = Columns::GROUPS;

    fn normalize(members: &mut Map<String, Value>) -> Result<(), String> {
        listed::group(members)
    }

    fn unique(_: &Line) -> Option<String> {
        None
    }
}

impl ImportKind for Groups {
    type Line = Line;

    async fn import_line(&mut self, context: &ImportContext, line: &Line) -> Outcome<LineResult> {
        let result = self.group(context, line).await?;
        let mut added = Vec::new();
        for member in &line.members {
            match self.add(context, &line.slug, member).await {
                Ok(true) => added.push(member.clone()),
                Ok(false) => {}
                Err(failure) => return Err(with_member(member, &added, failure)),
            }
        }
        let added = (!added.is_empty()).then(|| format!("members: {}", added.join(", ")));
        Ok(match added {
            Some(added) if result == LineResult::unchanged() => LineResult::changed(&[added]),
            added => result.with(added),
        })
    }
}

/// Adds to an error which member it is about, and which members were added before.
fn with_member(member: &str, added: &[String], failure: Failure) -> Failure {
    let before = if added.is_empty() { String::new() } else { format!("; added: {}", added.join(", ")) };
    Failure { message: format!("{member}: {}{before}", failure.message), ..failure }
}

impl Groups {
    /// Creates the group, or updates its name.
    async fn group(&mut self, context: &ImportContext, line: &Line) -> Outcome<LineResult> {
        let at = route(&["groups", &line.slug.to_string()])?;
        let current = match context.client.get(&at, &[]).await {
            Ok(current) => current,
            Err(failure) if failure.status == Some(404) => {
                if self.members.contains_key(&line.slug) {
                    // An earlier line of a dry run would have created it.
                    return Ok(LineResult::unchanged());
                }
                let body = json!({"slug": line.slug, "name": line.name});
                context.accept_preview(context.client.post("/groups", &body).await)?;
                self.members.insert(line.slug.clone(), HashSet::new());
                return Ok(LineResult::created());
            }
            Err(failure) => return Err(failure),
        };
        let name = line.name.as_ref().map(ToString::to_string);
        if name.is_none() || name.as_deref() == current.body.get("name").and_then(Value::as_str) {
            return Ok(LineResult::unchanged());
        }
        let differing = ["name".to_owned()];
        if !context.update {
            return Ok(LineResult::differs(&differing));
        }
        context.accept_preview(
            context.client.patch(&at, &current, &GroupPatch { slug: None, name: line.name.clone() }).await,
        )?;
        Ok(LineResult::changed(&differing))
    }

    /// Adds a member. Returns false if the user is one already.
    async fn add(&mut self, context: &ImportContext, group: &QualifiedSlug, member: &str) -> Outcome<bool> {
        if !self.members.contains_key(group) {
            let at = route(&["groups", &group.to_string(), "members"])?;
            // A caller who may add members may not be allowed to read them. Every member is sent then.
            let rows = match context.client.list(&at, &[], MEMBERS_MAX).await {
                Ok(found) => found.rows,
                Err(failure) if failure.status == Some(403) => Vec::new(),
                Err(failure) => return Err(failure),
            };
            let text = |row: &Value, member: &str| row.get(member).and_then(Value::as_str).map(str::to_owned);
            let names = rows.iter().flat_map(|row| [text(row, "id"), text(row, "username")]).flatten();
            self.members.insert(group.clone(), names.collect());
        }
        let known = self.members.entry(group.clone()).or_default();
        if known.contains(member) {
            return Ok(false);
        }
        // The file may name the user by external id. And in a dry run, only this request checks a member of a group
        // that does not exist yet.
        let id = match context.client.get(&route(&["users", member])?, &[]).await {
            Ok(user) => user.body.get("id").and_then(Value::as_str).unwrap_or(member).to_owned(),
            Err(failure) if failure.status == Some(403) => member.to_owned(),
            Err(failure) => return Err(failure),
        };
        if known.contains(&id) {
            return Ok(false);
        }
        let sent = context
            .client
            .send(Method::PUT, &route(&["groups", &group.to_string(), "members", member])?)
            .await;
        match sent {
            Err(failure) if context.dry_run() && failure.status == Some(404) => {}
            sent => context.accept_preview(sent)?,
        }
        known.extend([member.to_owned(), id]);
        Ok(true)
    }
}
