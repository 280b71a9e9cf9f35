//! Finds the changes elsewhere that reached an object: of the grants that it inherited, of the groups and roles of its
//! grants, and of the folders above it. Each counts only for the time in which it applied, which the history itself
//! records. So the result is the same after a move or a deletion.

use super::{
    audit_entries::Cells,
    audit_rows::{Selection, area_filters, int},
};
use charter_events::{Reach, RoleId};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_store::Filter;
use charter_tables::{Row, Value};
use serde_json::Value as Json;
use std::collections::HashMap;
use uuid::Uuid;

/// The most entries about the object, its folders and their grants that are read for one request.
const ROWS_MAX: usize = 100_000;
/// How many of them are read at once.
const PAGE_ROWS: usize = 5_000;
/// The most periods that the object spent below a folder, counted for each folder.
const SOURCES_MAX: usize = 1_000;

/// The offsets from `first` to `last`, both included.
#[derive(Clone, Copy)]
struct Period {
    first: u64,
    last: u64,
}

impl Period {
    const fn since(first: u64) -> Self {
        Self { first, last: u64::MAX }
    }

    fn overlap(self, other: Self) -> Option<Self> {
        let both = Self { first: self.first.max(other.first), last: self.last.min(other.last) };
        (both.first <= both.last).then_some(both)
    }

    const fn contains(self, offset: u64) -> bool {
        self.first <= offset && offset <= self.last
    }
}

/// Where an object was during a period.
#[derive(Clone, Copy)]
struct Placement {
    period: Period,
    parent: Option<Uuid>,
    inherits: bool,
    is_folder: bool,
}

/// A scope whose grants applied to the object during a period.
#[derive(Clone, Copy)]
struct Source {
    /// The object itself or a folder; `None` for the platform.
    scope: Option<Uuid>,
    /// How many levels the scope is above the object.
    distance: usize,
    period: Period,
}

/// What reached one object, and when.
pub(crate) struct InheritedHistory {
    object: Uuid,
    lifetime: Period,
    is_folder: bool,
    sources: Vec<Source>,
    /// The periods in which each grant applied to the object, and those of the groups and roles of these grants.
    periods: HashMap<Uuid, Vec<Period>>,
    groups: Vec<Uuid>,
    roles: Vec<Uuid>,
}

impl InheritedHistory {
    /// # Errors
    /// 400, if more than the limits of this module would have to be read.
    pub(crate) async fn of(request: &AuthenticatedRequest, object: Uuid) -> Result<Self, Problem> {
        let mut reader = Reader { request, rows_left: ROWS_MAX };
        let own = reader.placements(object).await?;
        let lifetime = Period {
            first: own.first().map_or(u64::MAX, |it| it.period.first),
            last: own.last().map_or(u64::MAX, |it| it.period.last),
        };
        let itself = Source { scope: Some(object), distance: 0, period: lifetime };
        let mut history = Self {
            object,
            lifetime,
            is_folder: own.iter().any(|it| it.is_folder),
            sources: reader.sources(itself).await?,
            periods: HashMap::new(),
            groups: Vec::new(),
            roles: Vec::new(),
        };
        let grants = Selection::of(area_filters("grant")).and_any_of(&history.scope_filters());
        history.add_grants(request, &reader.all(&grants).await?);
        Ok(history)
    }

    fn scope_filters(&self) -> [Vec<Filter>; 2] {
        let objects = self.sources.iter().filter_map(|source| source.scope).collect();
        [vec![Filter::OneOf("object_id", objects)], vec![Filter::Is("scope", Value::text("global"))]]
    }

    /// Takes the entries of grants, oldest first.
    fn add_grants(&mut self, request: &AuthenticatedRequest, rows: &[(u64, Row)]) {
        let mut ends = HashMap::new();
        for (offset, row) in rows.iter().rev() {
            let cells = Cells(row);
            let Some(grant) = cells.id("grant_id") else { continue };
            match cells.text("event_type") {
                Some("grant.issued") => {
                    let existed = Period { first: *offset, last: ends.remove(&grant).unwrap_or(u64::MAX) };
                    let periods = self.periods_of_grant(request, &cells, existed);
                    if periods.is_empty() {
                        continue;
                    }
                    let group = cells.id("group_id");
                    let role = cells.id("role_id");
                    self.groups.extend(group.filter(|id| !self.periods.contains_key(id)));
                    self.roles.extend(role.filter(|id| !self.periods.contains_key(id)));
                    for id in [Some(grant), group, role].into_iter().flatten() {
                        self.periods.entry(id).or_default().extend(&periods);
                    }
                }
                Some("grant.revoked" | "grant.ended" | "grant.expired") => {
                    ends.insert(grant, *offset);
                }
                _ => {}
            }
        }
    }

    fn periods_of_grant(
        &self,
        request: &AuthenticatedRequest,
        issued: &Cells<'_>,
        existed: Period,
    ) -> Vec<Period> {
        let scope = issued.id("object_id");
        // A platform-wide wildcard also applies where inheritance is off. A deleted role may have had one.
        let has_wildcard = |role: Uuid| {
            let role = request.policy.role(RoleId::new(role));
            role.is_none_or(|role| role.permissions.iter().any(|item| item.as_str().ends_with('*')))
        };
        if scope.is_none() && issued.id("role_id").is_some_and(has_wildcard) {
            return existed.overlap(self.lifetime).into_iter().collect();
        }
        let terms = issued.json("new_value").unwrap_or_default();
        let term = |name: &str| terms.get(name).cloned().unwrap_or_default();
        // An entry leaves out the terms that are the default.
        let reach = Reach {
            affects: serde_json::from_value(term("affects")).unwrap_or_default(),
            child_types: serde_json::from_value(term("child_types")).unwrap_or_default(),
        };
        self.sources
            .iter()
            .filter(|source| source.scope == scope && reach.reaches(source.distance, self.is_folder))
            .filter_map(|source| source.period.overlap(existed))
            .collect()
    }

    /// Limits a selection to the rows that [`Self::includes`] may accept.
    pub(crate) fn narrow(&self, selection: Selection) -> Selection {
        let [objects, platform] = self.scope_filters();
        let members = [vec![Filter::OneOf("group_id", self.groups.clone())], area_filters("group")].concat();
        let roles = [vec![Filter::OneOf("role_id", self.roles.clone())], area_filters("role")].concat();
        selection
            .and_any_of(&[vec![Filter::AtLeast("event_offset", int(self.lifetime.first))]])
            .and_any_of(&[objects, platform, members, roles])
    }

    /// Returns whether an entry is about the object, or reached it.
    pub(crate) fn includes(&self, offset: u64, row: &Row) -> bool {
        let cells = Cells(row);
        let scope = cells.id("object_id");
        let applied = |column: &str| {
            let periods = cells.id(column).and_then(|id| self.periods.get(&id));
            periods.is_some_and(|periods| periods.iter().any(|period| period.contains(offset)))
        };
        let is_above = || self.sources.iter().any(|it| it.scope == scope && it.period.contains(offset));
        match cells.text("event_type").unwrap_or_default() {
            _ if scope == Some(self.object) => true,
            "group.member_added" | "group.member_removed" => applied("group_id"),
            "role.permissions_changed" => applied("role_id"),
            "object.moved" | "object.inheritance_changed" => is_above(),
            name if name.starts_with("escalation.") => is_above(),
            name => name.starts_with("grant.") && applied("grant_id"),
        }
    }
}

/// Reads entries within the limit of one request.
struct Reader<'a> {
    request: &'a AuthenticatedRequest,
    rows_left: usize,
}

impl Reader<'_> {
    /// Returns all rows of a selection, oldest first.
    async fn all(&mut self, selection: &Selection) -> Result<Vec<(u64, Row)>, Problem> {
        let mut rows: Vec<(u64, Row)> = Vec::new();
        loop {
            let before = rows.last().map(|(offset, _)| *offset);
            let page = selection.read(self.request, before, PAGE_ROWS).await?;
            self.rows_left = self.rows_left.checked_sub(page.len()).ok_or_else(too_long)?;
            let is_last = page.len() < PAGE_ROWS;
            rows.extend(page);
            if is_last {
                rows.reverse();
                return Ok(rows);
            }
        }
    }

    /// Returns where an object has been, oldest first.
    async fn placements(&mut self, object: Uuid) -> Result<Vec<Placement>, Problem> {
        let filters = [vec![Filter::Is("object_id", Value::Uuid(object))], area_filters("object")].concat();
        let mut placements: Vec<Placement> = Vec::new();
        for (offset, row) in self.all(&Selection::of(filters)).await? {
            let cells = Cells(&row);
            let new = cells.json("new_value").unwrap_or_default();
            let parent = new.get("parent").and_then(Json::as_str).and_then(|id| id.parse().ok());
            let inherits = new.get("inherits").and_then(Json::as_bool).unwrap_or(true);
            let period = Period::since(offset);
            let next = match (cells.text("event_type"), placements.last().copied()) {
                (Some("object.created"), _) => {
                    let is_folder = new.get("object_type").and_then(Json::as_str) == Some("folder");
                    Some(Placement { period, parent, inherits, is_folder })
                }
                (Some("object.moved"), Some(last)) => Some(Placement { period, parent, ..last }),
                (Some("object.inheritance_changed"), Some(last)) => {
                    Some(Placement { period, inherits, ..last })
                }
                (Some("object.deleted"), _) => None,
                _ => continue,
            };
            if let Some(last) = placements.last_mut() {
                last.period.last = offset;
            }
            placements.extend(next);
        }
        Ok(placements)
    }

    /// Returns an object as a source, and all that it has inherited from.
    async fn sources(&mut self, itself: Source) -> Result<Vec<Source>, Problem> {
        let mut sources = Vec::new();
        let mut unvisited = vec![itself];
        while let Some(source) = unvisited.pop() {
            sources.push(source);
            if sources.len() > SOURCES_MAX {
                return Err(too_long());
            }
            let Some(object) = source.scope else { continue };
            let distance = source.distance.saturating_add(1);
            for placement in self.placements(object).await?.iter().filter(|it| it.inherits) {
                let period = placement.period.overlap(source.period);
                unvisited.extend(period.map(|period| Source { scope: placement.parent, distance, period }));
            }
        }
        Ok(sources)
    }
}

fn too_long() -> Problem {
    let detail = format!(
        "can't be used for this object: the scopes above it have more than {ROWS_MAX} changes, or were rearranged \
         more than {SOURCES_MAX} times"
    );
    Problem::invalid_parameter("inherited", detail)
}
