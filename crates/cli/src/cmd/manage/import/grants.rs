//! Imports grants from a file. A grant that exists already is left unchanged. One that differs only in its times is
//! replaced with `--update`.

use super::{ImportContext, ImportKind, LineKind, ReportedLine, listed, report::LineResult};
use crate::{
    app::warnings_of,
    client::route,
    cmd::manage::grant::subject_ref,
    exit::{Outcome, ResultExt},
};
use charter_api_types::{Grant, GrantCreate};
use charter_events::{Affects, ChildTypes, Effect, PermissionKey, Timestamp};
use charter_import_files::Columns;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::{BTreeSet, HashSet};

/// When a grant begins and ends.
type Period = (Option<Timestamp>, Option<Timestamp>);

#[derive(Default)]
pub(super) struct Grants {
    /// What the file asks for. One line never replaces the grant of another.
    in_file: HashSet<(String, Period)>,
    /// The subjects that may get allows.
    admitted: HashSet<String>,
}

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
    /// Whether a grant to the same subject on the same scope does the same, at some of the same time.
    fn overlaps(&self, grant: &Grant) -> bool {
        let same_content = match (&self.role, &grant.role) {
            (Some(name), Some(role)) => *name == role.slug || *name == role.id.to_string(),
            (None, None) => {
                BTreeSet::from_iter(self.permissions.iter().flatten())
                    == grant.permissions.iter().flatten().collect()
            }
            _ => false,
        };
        let is_before = |start: Option<Timestamp>, end: Option<Timestamp>| {
            start.zip(end).is_none_or(|(start, end)| start < end)
        };
        same_content
            && (grant.effect, grant.affects, grant.child_types)
                == (
                    self.effect.unwrap_or_default(),
                    self.affects.unwrap_or_default(),
                    self.child_types.unwrap_or_default(),
                )
            && is_before(self.not_before, grant.expires_at)
            && is_before(grant.not_before, self.expires_at)
    }

    /// Says what a new grant does, so that an empty cell or a missing column is noticed.
    fn extent(&self) -> String {
        let place = if self.request().scope == "global" { " on the whole platform" } else { "" };
        format!("{}{place}, {}", self.effect.unwrap_or_default().as_str(), end_in_words(self.expires_at))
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

impl ImportKind for Grants {
    type Line = Line;

    fn announce(&mut self, line: &Line) {
        self.in_file.insert((line.name(), (line.not_before, line.expires_at)));
    }

    async fn import_line(&mut self, context: &ImportContext, line: &Line) -> Outcome<LineResult> {
        let overlapping = overlapping(context, line).await?;
        if overlapping.iter().any(|grant| grant.owner_grant) && line.expires_at.is_none() {
            return Ok(LineResult::unchanged());
        }
        let outdated: Vec<_> = overlapping
            .iter()
            .filter(|grant| !self.in_file.contains(&(line.name(), (grant.not_before, grant.expires_at))))
            .collect();
        let times = |grant: &&Grant| {
            let start = grant.not_before.map(|start| format!("from {start} ")).unwrap_or_default();
            format!("so far {start}{}", end_in_words(grant.expires_at))
        };
        let differing: Vec<_> = outdated.iter().map(times).collect();
        if !outdated.is_empty() && !context.update {
            return Ok(LineResult::differs(&differing));
        }
        let exists = outdated.len() < overlapping.len();
        if !exists && line.effect.unwrap_or_default() == Effect::Allow {
            self.require_not_offboarded(context, &subject_ref(&line.subject)).await?;
        }
        // The new grant comes first, so that neither an allow nor a deny has a gap.
        let (result, warnings) = match context.client.post("/grants", &line.request()).await {
            Err(failure) if failure.code.as_deref() == Some("already_granted") => {
                (LineResult::unchanged(), Vec::new())
            }
            sent => {
                let warnings = sent.iter().flat_map(|issued| warnings_of(&issued.body)).collect();
                context.accept_preview(sent)?;
                (LineResult::created().with(Some(line.extent())), warnings)
            }
        };
        let ended: Vec<_> = outdated.iter().map(|grant| grant.id.to_string()).collect();
        for id in &ended {
            context.accept_preview(context.client.send(Method::DELETE, &route(&["grants", id])?).await)?;
        }
        let result = if ended.is_empty() {
            result
        } else {
            LineResult::changed(&differing).with(Some(format!("now {}", line.extent())))
        };
        Ok(warnings
            .into_iter()
            .filter(|warning| !ended.iter().any(|id| warning.contains(id)))
            .map(Some)
            .fold(result, LineResult::with))
    }
}

impl Grants {
    async fn require_not_offboarded(&mut self, context: &ImportContext, subject: &str) -> Outcome<()> {
        let Some(name) = subject.strip_prefix("user:").filter(|_| !self.admitted.contains(subject)) else {
            return Ok(());
        };
        match context.client.get(&route(&["users", name])?, &[]).await {
            Ok(user) => context.require_not_offboarded(&user)?,
            // A caller may issue grants without reading users. An unknown name is reported when the grant is sent.
            Err(failure) if matches!(failure.status, Some(403 | 404)) => {}
            Err(failure) => return Err(failure),
        }
        self.admitted.insert(subject.to_owned());
        Ok(())
    }
}

async fn overlapping(context: &ImportContext, line: &Line) -> Outcome<Vec<Grant>> {
    let GrantCreate { subject, scope, .. } = line.request();
    let rows =
        match context.client.list("/grants", &[("subject", subject), ("scope", scope)], usize::MAX).await {
            Ok(found) => found.rows,
            // A caller may issue grants without reading them. An unknown name is reported when the grant is sent.
            Err(failure) if matches!(failure.status, Some(403 | 404)) => Vec::new(),
            Err(failure) => return Err(failure),
        };
    let grants: Vec<Grant> =
        serde_json::from_value(rows.into()).context("understand the server's response")?;
    Ok(grants.into_iter().filter(|grant| line.overlaps(grant)).collect())
}

fn end_in_words(end: Option<Timestamp>) -> String {
    end.map_or_else(|| "without an end".to_owned(), |end| format!("until {end}"))
}
