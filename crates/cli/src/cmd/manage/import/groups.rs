//! Imports groups and their members from a file. Members are only added here. `source` removes those that a complete
//! file lacks.

use super::{
    ImportContext, LineKind, ReportedLine,
    access::{AccessImport, outcome_of},
    listed,
    origin::StoredOrigin,
    report::LineResult,
    requests::{Sender, Tried, parts},
};
use crate::{
    client::{ApiResponse, route},
    exit::{Exit, Failure, Outcome, ResultExt},
};
use charter_api_types::{ChangeItem, Group, GroupCreate, GroupItem, GroupPatch, ItemOutcome, MemberItem};
use charter_events::{DisplayName, QualifiedSlug, suggested_command, unicode::composed};
use charter_import_files::Columns;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::{
    collections::{HashMap, HashSet},
    ops::Range,
};

/// Imports groups. A group may occur in several lines, each with some of its members.
#[derive(Default)]
pub(super) struct Groups {
    memberships: AccessImport,
    /// The groups that earlier lines of a preview would have created.
    previewed_groups: HashSet<QualifiedSlug>,
    /// The members whom earlier lines have added, or would have added.
    added: HashSet<(QualifiedSlug, String)>,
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
        let group: Group = current.parse()?;
        let mut result = LineResult::unchanged();
        if let Some(listed) = change.origin.as_ref().filter(|_| !change.is_chosen) {
            let stored = group.external_id.as_deref().map(StoredOrigin::parse);
            let stored = self.linked.get(&change.slug).cloned().or(stored);
            if stored.as_ref().is_some_and(|stored| !stored.is_same_group(listed)) {
                return Err(other_origin(&change.slug));
            }
            // Imports before release 0.5.0 stored no origin, so the importing account's own group may lack it.
            let is_own_unlinked = stored.is_none() && group.created_by_caller == Some(true);
            let may_link = context.update || is_own_unlinked;
            if stored.is_none() && !may_link {
                return wait_for_link(context, change).await;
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
        if context.dry_run() && !self.previewed_groups.insert(change.slug.clone()) {
            return Ok(LineResult::unchanged());
        }
        let mut body = GroupCreate::new(change.slug.clone());
        body.name.clone_from(&change.name);
        let mut created = match context.client.post("/groups", &body).await {
            Ok(created) => Some(created),
            previewed => context.accept_preview(previewed).map(|()| None)?,
        };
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
            let mut patch = GroupPatch::default();
            patch.external_id =
                Some(Some(origin.to_external_id().parse().context("store the group's origin")?));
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

    /// Adds the members of a line. A member who is refused does not keep the others out.
    async fn add_all(&mut self, context: &ImportContext, change: &Change) -> Outcome<LineResult> {
        let is_previewed = self.previewed_groups.contains(&change.slug);
        let needed = is_previewed.then(|| ChangeItem::from(GroupItem::new(change.slug.clone())));
        let (mut tried, parts) = member_items(change);
        let mut stopped = None;
        for part in parts {
            let part = tried.get_mut(part).unwrap_or_default();
            if let Err(failure) = self.memberships.import(context, needed.as_ref(), part).await {
                stopped = Some(failure);
                break;
            }
        }
        let mut added = Vec::new();
        let mut refusals = Vec::new();
        for (member, Tried { result, .. }) in change.members.iter().zip(tried) {
            match result {
                Some(Ok(result)) if result.outcome != ItemOutcome::Unchanged => {
                    added.extend(
                        self.added.insert((change.slug.clone(), member.clone())).then_some(member.as_str()),
                    );
                }
                Some(Err(refusal)) => {
                    refusals.push(Failure { message: format!("{member}: {}", refusal.message), ..refusal });
                }
                Some(Ok(_)) | None => {}
            }
        }
        let added = added.join(", ");
        let mut details: Vec<String> = refusals.iter().chain(&stopped).map(|it| it.message.clone()).collect();
        details.extend((!added.is_empty()).then(|| format!("added: {added}")));
        match stopped.or(refusals.into_iter().next()) {
            None if added.is_empty() => Ok(LineResult::unchanged()),
            None => Ok(LineResult::changed(&[format!("members: {added}")])),
            Some(failure) => Err(Failure { message: details.join("; "), ..failure }),
        }
    }
}

/// Returns the items for the members of a line, and their division into requests.
fn member_items(change: &Change) -> (Vec<Tried>, Vec<Range<usize>>) {
    let item = |member: &String| MemberItem::of_group(change.slug.to_string(), member).into();
    let items: Vec<ChangeItem> = change.members.iter().map(item).collect();
    let parts = parts(&items);
    (items.into_iter().map(|item| Tried { item, result: None }).collect(), parts)
}

/// Another user's group that has only its slug in common with a directory's group may be another group, with other
/// access.
async fn wait_for_link(context: &ImportContext, change: &Change) -> Outcome<LineResult> {
    let (mut tried, parts) = member_items(change);
    let trial = Sender { client: &context.client, needed: None, dry_run: true };
    for part in parts {
        trial.send_each(tried.get_mut(part).into_iter().flatten().collect()).await?;
    }
    let new =
        change.members.iter().zip(&tried).filter(|(_, it)| outcome_of(it) != Some(ItemOutcome::Unchanged));
    let new: Vec<&str> = new.map(|(member, _)| member.as_str()).collect();
    if new.is_empty() {
        return Ok(LineResult::unchanged());
    }
    Ok(LineResult::needs_update(format!(
        "the group exists, and may be another group: `--update` links it to the directory's group and adds {}",
        new.join(", ")
    )))
}

async fn rename(context: &ImportContext, change: &Change, current: &ApiResponse) -> Outcome<LineResult> {
    let stored = current.parse::<Group>()?.name;
    let Some(name) = change.name.as_ref().filter(|name| composed(name.as_str()) != composed(&stored)) else {
        return Ok(LineResult::unchanged());
    };
    let differing = ["name".to_owned()];
    if !context.update {
        return Ok(LineResult::differs(&differing));
    }
    let at = route(&["groups", &change.slug.to_string()])?;
    let mut patch = GroupPatch::default();
    patch.name = Some(name.clone());
    context.accept_preview(context.client.patch(&at, current, &patch).await)?;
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
