//! Imports groups and their members from a file. Members are only added here. `source` removes those that a complete
//! file lacks.

use super::{
    ImportContext, LineKind, ReportedLine, is_fatal, listed, origin::StoredOrigin, report::LineResult,
};
use crate::{
    client::{ApiResponse, route},
    exit::{Exit, Failure, Outcome},
};
use charter_events::{DisplayName, QualifiedSlug, suggested_command, unicode::composed};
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
    /// The groups that this import has created or linked, with the origin that it gave them. A preview stores nothing,
    /// and a caller may not be allowed to store an origin.
    linked: HashMap<QualifiedSlug, StoredOrigin>,
}

/// A line of JSON that describes a group, or some of its members.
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
        // An export describes the home of a group, which the slug names too.
        if members.get("slug").and_then(Value::as_str).is_some_and(|slug| slug.contains('/')) {
            members.remove("home");
        }
        listed::group(members)
    }

    fn unique(_: &Line) -> Option<String> {
        None
    }
}

/// What one line asks for.
pub(super) struct Change {
    pub(super) slug: QualifiedSlug,
    pub(super) name: Option<DisplayName>,
    /// Which group of a directory the line is about.
    pub(super) origin: Option<StoredOrigin>,
    /// Whether the user has said that the members join this group, whichever group of a directory it is.
    pub(super) is_chosen: bool,
    /// Usernames or ids.
    pub(super) members: Vec<String>,
}

impl Groups {
    pub(super) async fn import(&mut self, context: &ImportContext, change: &Change) -> Outcome<LineResult> {
        let at = route(&["groups", &change.slug.to_string()])?;
        let mut current = match context.client.get(&at, &[]).await {
            Ok(current) => current,
            Err(failure) if failure.status == Some(404) => {
                let result = self.create(context, change).await?;
                return Ok(result.and(self.add_all(context, change).await?));
            }
            Err(failure) => return Err(failure),
        };
        let mut result = LineResult::unchanged();
        if let Some(listed) = change.origin.as_ref().filter(|_| !change.is_chosen) {
            let stored = text(&current, "external_id").map(StoredOrigin::parse);
            let stored = self.linked.get(&change.slug).cloned().or(stored);
            if stored.as_ref().is_some_and(|stored| !stored.is_same_group(listed)) {
                return Err(other_origin(&change.slug));
            }
            // Imports before release 0.5.0 stored no origin, so the importing account's own group may lack it.
            let is_own_unlinked = stored.is_none() && is_created_by_caller(&current);
            let may_link = context.update || is_own_unlinked;
            if stored.is_none() && !may_link {
                return self.wait_for_link(context, change).await;
            }
            let origin = stored.as_ref().map_or_else(|| listed.clone(), |stored| stored.updated_by(listed));
            if may_link && stored.as_ref() != Some(&origin) {
                let remark = self.link(context, &change.slug, origin, Some(&mut current)).await?;
                result = match remark {
                    None => LineResult::changed(&["external_id".to_owned()]),
                    remark => LineResult::unchanged().with(remark),
                };
            }
        }
        let renamed = rename(context, change, &current).await?;
        Ok(result.and(renamed).and(self.add_all(context, change).await?))
    }

    async fn create(&mut self, context: &ImportContext, change: &Change) -> Outcome<LineResult> {
        if self.members.contains_key(&change.slug) {
            // An earlier line of a dry run would have created it.
            return Ok(LineResult::unchanged());
        }
        let body = json!({"slug": change.slug, "name": change.name});
        let mut created = match context.client.post("/groups", &body).await {
            Ok(created) => Some(created),
            previewed => context.accept_preview(previewed).map(|()| None)?,
        };
        self.members.insert(change.slug.clone(), HashSet::new());
        let Some(origin) = change.origin.clone() else { return Ok(LineResult::created()) };
        Ok(LineResult::created().with(self.link(context, &change.slug, origin, created.as_mut()).await?))
    }

    /// Stores the origin of a group, unless the group is only previewed. Returns a remark if that is forbidden.
    async fn link(
        &mut self,
        context: &ImportContext,
        slug: &QualifiedSlug,
        origin: StoredOrigin,
        current: Option<&mut ApiResponse>,
    ) -> Outcome<Option<String>> {
        let mut remark = None;
        if let Some(current) = current {
            let patch = json!({"external_id": origin.to_external_id()});
            match context.client.patch(&route(&["groups", &slug.to_string()])?, current, &patch).await {
                Ok(changed) => *current = changed,
                Err(failure) if failure.status == Some(403) => {
                    remark = Some(format!("not linked to the directory's group: {}", failure.message));
                }
                other => context.accept_preview(other)?,
            }
        }
        self.linked.insert(slug.clone(), origin);
        Ok(remark)
    }

    /// Another user's group that has only its slug in common with a directory's group may be another group, with other
    /// access.
    async fn wait_for_link(&mut self, context: &ImportContext, change: &Change) -> Outcome<LineResult> {
        let members = self.members_of(context, &change.slug).await?;
        let new: Vec<&str> =
            change.members.iter().filter(|name| !members.contains(*name)).map(String::as_str).collect();
        if new.is_empty() {
            return Ok(LineResult::unchanged());
        }
        Ok(LineResult::needs_update(format!(
            "the group exists, and may be another group: `--update` links it to the directory's group and adds {}",
            new.join(", ")
        )))
    }

    /// Adds the members of a line. A member who is refused does not keep the others out.
    async fn add_all(&mut self, context: &ImportContext, change: &Change) -> Outcome<LineResult> {
        let mut added = Vec::new();
        let mut refusal: Option<Failure> = None;
        for member in &change.members {
            match self.add(context, &change.slug, member).await {
                Ok(is_new) => added.extend(is_new.then_some(member.as_str())),
                Err(failure) => {
                    let is_last = is_fatal(&failure);
                    let before =
                        refusal.as_ref().map(|earlier| format!("{}; ", earlier.message)).unwrap_or_default();
                    let message = format!("{before}{member}: {}", failure.message);
                    refusal = Some(Failure { message, ..refusal.filter(|_| !is_last).unwrap_or(failure) });
                    if is_last {
                        break;
                    }
                }
            }
        }
        let added = added.join(", ");
        match refusal {
            None if added.is_empty() => Ok(LineResult::unchanged()),
            None => Ok(LineResult::changed(&[format!("members: {added}")])),
            Some(refusal) if added.is_empty() => Err(refusal),
            Some(refusal) => {
                Err(Failure { message: format!("{}; added: {added}", refusal.message), ..refusal })
            }
        }
    }

    async fn members_of(
        &mut self,
        context: &ImportContext,
        group: &QualifiedSlug,
    ) -> Outcome<&mut HashSet<String>> {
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
        Ok(self.members.entry(group.clone()).or_default())
    }

    /// Adds a member. Returns false if the user is one already.
    async fn add(&mut self, context: &ImportContext, group: &QualifiedSlug, member: &str) -> Outcome<bool> {
        let known = self.members_of(context, group).await?;
        if known.contains(member) {
            return Ok(false);
        }
        // The file may name the user by external id. And in a dry run, only this request checks a member of a group
        // that does not exist yet.
        let user = match context.client.get(&route(&["users", member])?, &[]).await {
            Ok(user) => Some(user),
            Err(failure) if failure.status == Some(403) => None,
            Err(failure) => return Err(failure),
        };
        let id = user.as_ref().and_then(|user| text(user, "id")).unwrap_or(member).to_owned();
        if known.contains(&id) {
            return Ok(false);
        }
        user.iter().try_for_each(|user| context.require_not_offboarded(user))?;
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

fn text<'a>(resource: &'a ApiResponse, member: &str) -> Option<&'a str> {
    resource.body.get(member).and_then(Value::as_str)
}

fn is_created_by_caller(group: &ApiResponse) -> bool {
    group.body.get("created_by_caller") == Some(&Value::Bool(true))
}

async fn rename(context: &ImportContext, change: &Change, current: &ApiResponse) -> Outcome<LineResult> {
    let stored = text(current, "name").map(composed);
    let Some(name) = change.name.as_ref().filter(|name| Some(composed(name.as_str())) != stored) else {
        return Ok(LineResult::unchanged());
    };
    let differing = ["name".to_owned()];
    if !context.update {
        return Ok(LineResult::differs(&differing));
    }
    let at = route(&["groups", &change.slug.to_string()])?;
    context.accept_preview(context.client.patch(&at, current, &json!({"name": name})).await)?;
    Ok(LineResult::changed(&differing))
}

fn other_origin(slug: &QualifiedSlug) -> Failure {
    let message = format!(
        "`{slug}` stands for another group of a directory: import this group with `--only NAME --group SLUG`. If they \
         are the same, run `{command}`",
        command = suggested_command!("charter group edit {} --external-id ''", slug)
    );
    Failure::new(Exit::Conflict, message)
}
