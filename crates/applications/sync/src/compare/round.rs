//! One round of a job: begin the comparisons, read the tables, and find the differences.

use super::{
    absent_customers,
    dry_run::{Differing, Found},
    failed_denies::is_admission,
    order::{activates_user, is_move, postpone_lifts},
};
use crate::{
    api::Statement,
    context::Context,
    error::Error,
    item::{Item, Kind, Source, terms_of},
    part::{Job, Part},
    report::Outcome,
    tables::{INVALID_ROW, Reader, Snapshot},
};
use charter_client::types::{ComparedKind, ComparisonRequest};
use futures_util::future::try_join_all;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// The dry run of a place.
struct OfPlace<'a> {
    part: Part,
    statement: Statement<'a>,
    /// Whether Charter has the place. Otherwise the statement only finds what is missing.
    exists: bool,
}

/// The dry runs of a job, which have begun.
pub(super) struct Round<'a> {
    context: &'a Context,
    job: &'a Job,
    places: Vec<OfPlace<'a>>,
    users: Option<Statement<'a>>,
}

/// What a round has found.
pub(super) struct Findings {
    pub(super) found: Found,
    /// The job with the further parts and moved objects that the repairs must not be made without.
    pub(super) wider: Job,
    /// The places in which Charter has grants or groups of the job's users.
    pub(super) places_of_users: BTreeSet<Part>,
    /// The users of a batch whose activation was left out.
    pub(super) users_left_out: BTreeSet<Part>,
    /// The job's containers that no row describes.
    pub(super) absent: BTreeSet<Part>,
    /// Whether Charter has none of the job's places yet.
    pub(super) is_all_new: bool,
    /// Whether a customer's removal waits until its moved objects have left, or a deny stays until another is made.
    pub(super) has_postponed: bool,
}

impl<'a> Round<'a> {
    pub(super) async fn begin(context: &'a Context, job: &'a Job) -> Result<Self, Error> {
        let places = try_join_all(job.places().map(|part| begin_place(context, part))).await?;
        let users = match job.users().next() {
            Some(_) => Some(
                context
                    .api()
                    .begin(&ComparisonRequest { kinds: Some(vec![ComparedKind::User]), ..dry_run(context) })
                    .await?,
            ),
            None => None,
        };
        Ok(Self { context, job, places, users })
    }

    pub(super) async fn find(mut self, reader: &mut Reader) -> Result<Findings, Error> {
        let mut snapshot = reader.read(self.job).await?;
        self.deactivate_suspended_users(&mut snapshot);
        let absent = self.replace_absent_containers(&mut snapshot);
        let mut findings = Findings {
            found: Found::default(),
            wider: self.job.clone(),
            places_of_users: BTreeSet::new(),
            users_left_out: BTreeSet::new(),
            absent: absent.clone(),
            is_all_new: self.places.iter().all(|place| !place.exists),
            has_postponed: false,
        };
        self.compare_users(&mut snapshot, &mut findings).await?;
        self.compare_places(&mut snapshot, &absent, &mut findings.found).await?;
        if self.context.lock.is_some() {
            include_inactive_gainers(&snapshot.named_users, &mut findings);
        }
        self.follow_moves(reader, &absent, &mut findings).await?;
        if self.context.file().has(&Source::Customers) {
            let kept = self.places.iter().filter(|place| place.exists && absent.contains(&place.part));
            kept.filter_map(|it| it.part.container())
                .for_each(|id| absent_customers::spare(&mut findings.found, id));
        }
        if self.context.lock.is_some() {
            include_absent_leavers(reader, &mut findings).await?;
        }
        let found = &mut findings.found;
        found.differing.retain(|it| match (it.item.kind, it.item.is_removal) {
            (Kind::Object | Kind::Customer, true) => !found.invalid.lacks_row || it.changes_absence(),
            (Kind::Deny, true) => !found.invalid.lacks_deny,
            _ => true,
        });
        keep_misplaced_denies(reader, found).await?;
        if self.context.lock.is_some() {
            findings.has_postponed |= postpone_lifts(&mut found.differing);
        }
        Ok(findings)
    }

    /// A user who is suspended in place of a deny counts as inactive, whatever their row says.
    fn deactivate_suspended_users(&self, snapshot: &mut Snapshot) {
        let suspended = self.context.suspended();
        if suspended.is_empty() {
            return;
        }
        let users = snapshot.users.items.iter_mut().chain(&mut snapshot.named_users);
        for user in users.filter(|user| !user.is_removal && suspended.has(&user.external_id())) {
            let mut terms = user.terms();
            terms.insert("active".to_owned(), false.into());
            *user = user.with_terms(&terms);
        }
    }

    /// A container that has no row of its own is removed, even if other rows still name it. Returns such containers.
    fn replace_absent_containers(&self, snapshot: &mut Snapshot) -> BTreeSet<Part> {
        let file = self.context.file();
        let kind = if file.has(&Source::Customers) { Kind::Customer } else { Kind::Object };
        let mut absent = BTreeSet::new();
        for (part, content) in &mut snapshot.places {
            let Some(id) = part.container() else { continue };
            if !content.has_object(&file.container_reference(id)) {
                let terms = terms_of(json!({"type": file.container_type, "external_id": id}));
                content.leave_out_all(id);
                content.items.push(Item::removal(kind, &terms));
                absent.insert(part.clone());
            }
        }
        absent
    }

    /// A user joins the job if a row names them and they differ, because the row may give them access that their
    /// suspension in the same transaction takes away. For the same reason, an activated user brings their places.
    async fn compare_users(&mut self, snapshot: &mut Snapshot, findings: &mut Findings) -> Result<(), Error> {
        if let Some(place) = self.places.first_mut().filter(|_| self.context.lock.is_some()) {
            let mut named = Found::default();
            named.state(&mut place.statement, &snapshot.named_users).await?;
            let concerns_access =
                |it: &&Differing| it.changed.is_empty() || it.changes("active") || it.changes_absence();
            let differing = named.differing.iter().filter(concerns_access);
            findings.wider.parts.extend(differing.map(|it| Part::User(it.item.external_id())));
        }
        let Some(statement) = &mut self.users else { return Ok(()) };
        let found = &mut findings.found;
        found.state(statement, &snapshot.users.items).await?;
        found.invalid.add(std::mem::take(&mut snapshot.users.invalid));
        findings.places_of_users = match self.context.file().container_type {
            Some(_) => {
                std::mem::take(&mut found.found_in).iter().map(|it| part_of(self.context, it)).collect()
            }
            None => BTreeSet::from([Part::Rest]),
        };
        if self.context.lock.is_some() && self.places.is_empty() && self.job.parts.len() > 1 {
            let activations = found.differing.extract_if(.., |it| activates_user(it));
            findings.users_left_out = activations.map(|it| Part::User(it.item.external_id())).collect();
        }
        let activated: Vec<&Differing> = found.differing.iter().filter(|it| activates_user(it)).collect();
        if self.context.lock.is_some() && !activated.is_empty() {
            findings.wider.restored.extend(activated.iter().map(|it| it.item.external_id()));
            findings.wider.parts.extend(findings.places_of_users.iter().cloned());
        }
        Ok(())
    }

    async fn compare_places(
        &mut self,
        snapshot: &mut Snapshot,
        absent: &BTreeSet<Part>,
        found: &mut Found,
    ) -> Result<(), Error> {
        let is_moved = |item: &&Item| {
            !item.is_removal && item.place.as_deref().is_some_and(|it| self.job.moved.contains(it))
        };
        let moved: Vec<Item> =
            snapshot.places.values().flat_map(|it| &it.items).filter(is_moved).cloned().collect();
        let moved_objects: BTreeSet<&str> =
            moved.iter().filter(|it| it.kind == Kind::Object).filter_map(|it| it.place.as_deref()).collect();
        for place in &mut self.places {
            let mut content = snapshot.places.remove(&place.part).unwrap_or_default();
            content.items.retain(|it| {
                !(it.is_removal && it.place.as_deref().is_some_and(|it| moved_objects.contains(it)))
            });
            found.invalid.add(content.invalid);
            // The container's own removal is stated last, so that it follows the removals of its content.
            let (removal, items): (Vec<Item>, Vec<Item>) =
                content.items.into_iter().partition(|it| it.is_removal);
            let first = found.differing.len();
            found.state(&mut place.statement, &items).await?;
            if self.context.lock.is_some() && place.exists {
                let restated = groups_of_admitted(found.differing.get(first..).unwrap_or_default(), &items);
                found.differing.extend(restated);
            }
            let mut of_removal = Found::default();
            of_removal.state(&mut place.statement, &removal).await?;
            if place.exists {
                // What has moved away, with its grants, is no surplus here. Its own place reports its differences.
                Found::default().state(&mut place.statement, &moved).await?;
                found.end(&mut place.statement).await?;
            }
            found.differing.extend(of_removal.differing);
            if absent.contains(&place.part) {
                let own = found.differing.iter_mut().skip(first);
                own.for_each(|it| it.item.container = place.part.container().map(Box::from));
            }
        }
        Ok(())
    }

    /// Widens the job to both places of each object that has moved, so that the object and its grants change at once.
    async fn follow_moves(
        &self,
        reader: &mut Reader,
        absent: &BTreeSet<Part>,
        findings: &mut Findings,
    ) -> Result<(), Error> {
        let Findings { found, wider, .. } = findings;
        wider.parts.extend(found.found_in.iter().map(|it| part_of(self.context, it)));
        let is_deletion =
            |it: &Differing| it.item.is_removal && matches!(it.item.kind, Kind::Object | Kind::Customer);
        let deleted =
            found.differing.iter().filter(|it| is_deletion(it)).filter_map(|it| it.item.place.as_deref());
        let mut elsewhere: BTreeMap<String, Part> = reader.find_objects(&deleted.collect()).await?;
        elsewhere.retain(|_, part| !absent.contains(part));
        wider.parts.extend(elsewhere.values().cloned());
        wider.moved.extend(elsewhere.keys().cloned());
        found.differing.retain(|it| {
            !(is_deletion(it) && it.item.place.as_deref().is_some_and(|it| elsewhere.contains_key(it)))
        });

        let is_removal_of_customer = |it: &Differing| it.item.kind == Kind::Customer && it.item.is_removal;
        if self.context.lock.is_some() && (!elsewhere.is_empty() || found.differing.iter().any(is_move)) {
            findings.has_postponed =
                found.differing.extract_if(.., |it| is_removal_of_customer(it)).count() > 0;
        }
        Ok(())
    }
}

/// An admission clears the groups in which a user has stayed while they were shut out. So those memberships are stated
/// with the admission, or the user would escape the denies of such a group until the next round.
fn groups_of_admitted(differing: &[Differing], items: &[Item]) -> Vec<Differing> {
    let admitted: BTreeSet<String> =
        differing.iter().filter(|it| is_admission(it)).filter_map(|it| it.item.named_user()).collect();
    if admitted.is_empty() {
        return Vec::new();
    }
    let stated: BTreeSet<&str> = differing.iter().map(|it| it.item.json.get()).collect();
    let holding =
        items.iter().filter(|item| item.kind == Kind::GroupMember && !stated.contains(item.json.get()));
    let restated =
        |item: &Item| Differing { item: item.clone(), outcome: Outcome::Changed, changed: Vec::new() };
    holding
        .filter(|item| item.named_user().is_some_and(|user| admitted.contains(&user)))
        .map(restated)
        .collect()
}

/// A removed member whose own row has vanished too joins the job. Their removal would otherwise destroy the access that
/// is to be withheld.
async fn include_absent_leavers(reader: &mut Reader, findings: &mut Findings) -> Result<(), Error> {
    let removals = findings
        .found
        .differing
        .iter()
        .filter(|it| it.item.kind == Kind::CustomerMember && it.item.is_removal);
    let mut leavers: Vec<String> = removals.filter_map(|it| it.item.named_user()).collect();
    leavers.retain(|id| !findings.wider.parts.contains(&Part::User(id.clone())));
    if !leavers.is_empty() {
        let users = reader.read_users(&leavers.iter().map(String::as_str).collect::<Vec<_>>()).await?;
        let absent = users.items.iter().filter(|user| user.is_removal);
        findings.wider.parts.extend(absent.map(|user| Part::User(user.external_id())));
    }
    Ok(())
}

/// Removes no deny from an object that a deny's row in another container names, and reports that row.
async fn keep_misplaced_denies(reader: &mut Reader, found: &mut Found) -> Result<(), Error> {
    let is_lift = |item: &Item| item.kind == Kind::Deny && item.is_removal;
    let lifts = found.differing.iter().map(|it| &it.item).filter(|item| is_lift(item));
    let scopes: BTreeSet<&str> = lifts.filter_map(|lift| lift.place.as_deref()).collect();
    let misplaced = reader.find_misplaced_denies(&scopes).await?;
    let kept_scopes: BTreeSet<Option<&str>> = misplaced.iter().map(|deny| deny.place.as_deref()).collect();
    found.differing.retain(|it| !(is_lift(&it.item) && kept_scopes.contains(&it.item.place.as_deref())));
    let detail = "the row of this object has another `container`, so no deny on the object is removed";
    found.invalid.faults.extend(misplaced.iter().map(|deny| deny.fault(INVALID_ROW, detail)));
    Ok(())
}

/// An inactive user who gains something joins the job. Otherwise another job could activate the user first, on a later
/// snapshot in which that gain is already revoked.
fn include_inactive_gainers(named_users: &[Item], findings: &mut Findings) {
    let gains = findings.found.differing.iter().filter(|it| !it.item.is_removal);
    let gainers: BTreeSet<String> = gains.filter_map(|it| it.item.named_user()).collect();
    if !gainers.is_empty() {
        let inactive = named_users.iter().filter(|user| !user.is_active_user()).map(Item::external_id);
        findings.wider.parts.extend(inactive.filter(|id| gainers.contains(id)).map(Part::User));
    }
}

pub(super) fn dry_run(context: &Context) -> ComparisonRequest {
    let split_by = context.file().split_by.clone();
    ComparisonRequest { split_by, dry_run: Some(true), allow_empty: Some(true), ..context.beginning() }
}

async fn begin_place<'a>(context: &'a Context, part: &Part) -> Result<OfPlace<'a>, Error> {
    let file = context.file();
    let container = part.container().map(|id| file.container_reference(id));
    // The containers themselves are no surplus of the rest.
    let types =
        file.compared_types.iter().filter(|it| container.is_some() || Some(*it) != file.split_by.as_ref());
    let types = Some(types.cloned().collect());
    let kinds = [
        (Source::Groups, ComparedKind::Group),
        (Source::Members, ComparedKind::Member),
        (Source::Grants, ComparedKind::Grant),
    ];
    let kinds =
        Some(kinds.into_iter().filter(|(source, _)| file.has(source)).map(|(_, kind)| kind).collect());
    let beginning = ComparisonRequest { container, types, kinds, ..dry_run(context) };
    let (statement, exists) = match begin_container(context, &beginning).await? {
        Some(statement) => (statement, true),
        None => (context.api().begin(&dry_run(context)).await?, false),
    };
    Ok(OfPlace { part: part.clone(), statement, exists })
}

/// Returns `None` if Charter lacks the container.
pub(super) async fn begin_container<'a>(
    context: &'a Context,
    beginning: &ComparisonRequest,
) -> Result<Option<Statement<'a>>, Error> {
    match context.api().begin(beginning).await {
        Ok(statement) if beginning.container.is_some() && statement.container == context.folder => {
            let cause = format!(
                "`{}` is the application's own folder, and can't be one of its containers",
                context.folder
            );
            Err(Error::Query { query: "container".to_owned(), cause })
        }
        Ok(statement) => Ok(Some(statement)),
        Err(Error::Charter(charter_client::Error::Refused(refusal)))
            if refusal.status.is_client_error()
                && refusal.problem.get("field").is_some_and(|it| it == "container") =>
        {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// Returns the part for a container that the server has named.
fn part_of(context: &Context, container: &str) -> Part {
    let id = context.file().container_id(container).filter(|_| container != context.folder);
    id.map_or(Part::Rest, |id| Part::Container(id.to_owned()))
}
