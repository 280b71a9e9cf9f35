//! Compares a set with the server's objects, and builds the batch that makes them equal.

use super::{
    api::{Api, Identity, ROWS_MAX, name_of, path_of, reference_of, to_json, version_of},
    catalog::Catalog,
    effects,
    entry::{Entry, identity_of, is_listed},
    inherited::{self, Placed},
    ledger::{INHERITANCE, Ledger, TRANSFERRED},
};
use crate::cmd::acl::report::some_of;
use charter_acl::{
    Action, Change, Declaration, Dialect, Ensure, Error, Location, Permission, Plan, Rule, Set, Warning,
    WarningKind, reconcile,
};
use charter_api_types::{Grant, GrantBatch, InheritanceChange, ObjectRow, OwnerChange, ScopeRef};
use charter_events::{Effect, ObjectId};
use std::collections::BTreeMap;

/// The limits of the server's batch: grants to issue or to revoke, objects to change, and objects to compare.
const GRANTS_MAX: usize = 400;
const OBJECTS_MAX: usize = 100;
const UNCHANGED_MAX: usize = 1_000;

/// An object that the set declares, or on which it has entries.
struct Item<'a> {
    object: ObjectRow,
    grants: Vec<Grant>,
    declaration: Option<&'a Declaration>,
    /// The declared entries, each with its permission and the identity's canonical name.
    wanted: Vec<(Entry, Permission)>,
}

struct Planner<'a> {
    api: &'a Api,
    catalog: &'a Catalog<'a>,
    ledger: &'a Ledger,
    identities: BTreeMap<String, Identity>,
    /// The items and the folders above them, with the inheritance that they have after the plan.
    objects: BTreeMap<ObjectId, ObjectRow>,
    issued: Vec<Placed>,
    batch: GrantBatch,
    plan: Plan,
}

pub(super) async fn make(
    api: &Api,
    catalog: &Catalog<'_>,
    ledger: &Ledger,
    set: &Set,
    is_for_drift: bool,
) -> Result<Plan, Error> {
    let mut planner = Planner {
        api,
        catalog,
        ledger,
        identities: BTreeMap::new(),
        objects: BTreeMap::new(),
        issued: Vec::new(),
        batch: GrantBatch::default(),
        plan: Plan { set: set.name.clone(), ..Plan::default() },
    };
    let items = planner.read(set).await?;
    let mut unchanged = Vec::new();
    for item in &items {
        let count = planner.plan.changes.len();
        planner.compare_entries(item)?;
        planner.compare_settings(item).await?;
        let list =
            if planner.plan.changes.len() > count { &mut planner.batch.unchanged } else { &mut unchanged };
        list.push(version_of(&item.object, &item.grants)?);
    }
    planner.batch.unchanged.extend(unchanged);
    planner.batch.unchanged.truncate(UNCHANGED_MAX);
    planner.warn_of_inheritance(&items).await?;
    planner.finish(&items, is_for_drift).await
}

impl Planner<'_> {
    /// Reads all items, parents first.
    async fn read<'s>(&mut self, set: &'s Set) -> Result<Vec<Item<'s>>, Error> {
        let mut items: BTreeMap<String, Item<'s>> = BTreeMap::new();
        for declaration in &set.declarations {
            let item = self.read_declared(declaration).await?;
            let path = path_of(&item.object);
            if let Some(first) = items.insert(path.clone(), item).and_then(|first| first.declaration) {
                let cause = format!("{path} is already declared at {}: join the two", first.location);
                return Err(Error::invalid(&declaration.location, cause));
            }
        }
        for path in self.ledger.objects_of(&set.name) {
            if !items.contains_key(path) {
                let hidden = || Error::Denied(format!("the set has entries on {path}, which you can't see"));
                let object = self.api.object(path).await?.ok_or_else(hidden)?;
                let grants = self.api.grants_on(&object).await?;
                items.insert(path.to_owned(), Item { object, grants, declaration: None, wanted: Vec::new() });
            }
        }
        let mut items: Vec<_> = items.into_values().collect();
        for item in &items {
            self.api.read_folders(&item.object, &mut self.objects).await?;
            self.objects.insert(item.object.id, item.object.clone());
        }
        let parent = |id: &ObjectId| self.objects.get(id)?.parent.as_ref().map(|parent| parent.id);
        let depth = |id| std::iter::successors(Some(id), parent).take(self.objects.len()).count();
        items.sort_by_cached_key(|item| depth(item.object.id));
        Ok(items)
    }

    async fn read_declared<'s>(&mut self, declaration: &'s Declaration) -> Result<Item<'s>, Error> {
        let invalid = |cause: String| Error::invalid(&declaration.location, cause);
        let Some(object) = self.api.object(&declaration.target).await? else {
            let target = &declaration.target;
            return Err(invalid(format!(
                "there is no object `{target}`: name one like `folder:eu`, or use `--target`"
            )));
        };
        if declaration.group.is_some() {
            return Err(invalid("only Windows targets take `group`".to_owned()));
        }
        let mut wanted = Vec::new();
        for permission in &declaration.permissions {
            let identity = self.identity(&permission.identity, &permission.location).await?;
            let place = (&object.object_type, declaration.dialect);
            let is_absent = declaration.ensure == Ensure::Absent;
            let entries = Entry::declared(self.catalog, permission, &identity, place, is_absent)?;
            let shown = Permission { identity: identity.name, ..permission.clone() };
            wanted.extend(entries.into_iter().map(|entry| (entry, shown.clone())));
        }
        Ok(Item {
            grants: self.api.grants_on(&object).await?,
            object,
            declaration: Some(declaration),
            wanted,
        })
    }

    async fn identity(&mut self, text: &str, location: &Location) -> Result<Identity, Error> {
        if let Some(known) = self.identities.get(text) {
            return Ok(known.clone());
        }
        let identity = self.api.identity(text, location).await?;
        self.identities.insert(text.to_owned(), identity.clone());
        Ok(identity)
    }

    fn change(&mut self, item: &Item<'_>, action: Action, what: String) {
        let change = Change { path: path_of(&item.object), action, what };
        // One permission may stand for several grants.
        if self.plan.changes.last() != Some(&change) {
            self.plan.changes.push(change);
        }
    }

    fn compare_entries(&mut self, item: &Item<'_>) -> Result<(), Error> {
        let (ledger, set) = (self.ledger, self.plan.set.clone());
        let grants: Vec<_> = item
            .grants
            .iter()
            .filter(|grant| is_listed(grant))
            .map(|grant| (Entry::of(grant), grant))
            .collect();
        let is_managed = |grant: &Grant| ledger.set_of(grant.id) == Some(&set);
        let existing: Vec<_> = grants.iter().map(|(entry, _)| entry.clone()).collect();
        let managed: Vec<_> =
            grants.iter().filter(|(_, grant)| is_managed(grant)).map(|pair| pair.0.clone()).collect();
        let wanted: Vec<_> = item.wanted.iter().map(|(entry, _)| entry.clone()).collect();
        let result =
            reconcile(item.declaration.map_or(Rule::Present, Rule::of), &wanted, &existing, &managed);

        for entry in result.managed.iter().filter(|entry| !managed.contains(entry)) {
            // A grant becomes managed by being issued again. The successor begins when the first one was issued, which
            // also tells them apart while both exist.
            let adopted = grants
                .iter()
                .filter(|(existing, _)| existing == entry)
                .map(|(_, grant)| grant.issued_at)
                .max();
            self.batch.issue.push(entry.to_request(reference_of(&item.object), adopted));
            self.issued.push((Some(item.object.id), entry.clone()));
            let what =
                item.wanted.iter().find(|(wanted, _)| wanted == entry).map(|(_, shown)| shown.to_string());
            self.change(
                item,
                if adopted.is_some() { Action::Adopt } else { Action::Add },
                what.unwrap_or_default(),
            );
        }
        for (entry, grant) in &grants {
            let is_removed =
                result.remove.contains(entry) && (item.declaration.is_some() || is_managed(grant));
            if !is_removed && !result.adopt.contains(entry) {
                continue;
            }
            let shown = self.shown_unless_of_other_set(item, grant)?;
            self.batch.revoke.push(grant.id);
            if is_removed {
                let end = grant.expires_at.map(|end| format!(" until {end}")).unwrap_or_default();
                self.change(item, Action::Remove, format!("{shown}{end}"));
            }
        }
        if item.declaration.is_none() && !managed.is_empty() {
            self.plan.warnings.push(Warning::undeclared(&path_of(&item.object)));
        }
        Ok(())
    }

    /// Children come first in the batch here, because these changes may end the caller's permissions below them.
    async fn compare_settings(&mut self, item: &Item<'_>) -> Result<(), Error> {
        let (Some(declaration), object) = (item.declaration, &item.object) else { return Ok(()) };
        if let Some(inherits) =
            declaration.inherit_parent_permissions.filter(|wanted| *wanted != object.inherits)
        {
            self.refuse_other_set(item, declaration, (INHERITANCE, "inheritance"))?;
            self.batch.inheritance.insert(0, InheritanceChange { object: reference_of(object), inherits });
            self.objects.insert(object.id, ObjectRow { inherits, ..object.clone() });
            self.change(item, Action::Set, format!("inheritance {}", if inherits { "on" } else { "off" }));
        }
        let owner = object.owner.as_ref().map(|user| format!("user:{}", user.id));
        let is_owner = |(entry, _): &&(Entry, Permission)| Some(&entry.subject) == owner.as_ref();
        if let Some((_, absent)) =
            item.wanted.iter().find(is_owner).filter(|_| declaration.ensure == Ensure::Absent)
        {
            let message = format!("{} owns it, and keeps every permission until a transfer", absent.identity);
            self.plan.warnings.push(Warning { kind: WarningKind::Other, path: path_of(object), message });
        }
        let Some(name) = &declaration.owner else { return Ok(()) };
        let owner = self.identity(name, &declaration.location).await?;
        let Some(id) = owner.subject.strip_prefix("user:") else {
            return Err(Error::invalid(
                &declaration.location,
                format!("an owner is a user, and `{name}` is a group"),
            ));
        };
        if object.owner.as_ref().is_some_and(|current| current.id.to_string() == id) {
            return Ok(());
        }
        let is_denied = |entry: &Entry| entry.subject == owner.subject && entry.effect == Effect::Deny;
        if let Some((_, deny)) =
            item.wanted.iter().find(|(entry, _)| is_denied(entry) && declaration.ensure == Ensure::Present)
        {
            return Err(Error::invalid(
                &deny.location,
                "a transfer ends the denies of the new owner: remove this one",
            ));
        }
        self.refuse_other_set(item, declaration, (TRANSFERRED, "owner"))?;
        for grant in item.grants.iter().filter(|grant| is_denied(&Entry::of(grant))) {
            if !self.batch.revoke.contains(&grant.id) {
                let shown = self.shown_unless_of_other_set(item, grant)?;
                self.change(item, Action::Remove, format!("{shown} (the transfer ends it)"));
            }
        }
        self.batch.transfers.insert(0, OwnerChange { object: reference_of(object), owner: id.to_owned() });
        let before =
            object.owner.as_ref().map(|user| format!(" (was user:{})", name_of(user))).unwrap_or_default();
        self.change(item, Action::Set, format!("owner {}{before}", owner.name));
        Ok(())
    }

    /// Two sets that disagree about a setting would take turns at changing it.
    fn refuse_other_set(
        &self,
        item: &Item<'_>,
        declaration: &Declaration,
        (event_type, what): (&str, &str),
    ) -> Result<(), Error> {
        let path = path_of(&item.object);
        let Some(other) = self.ledger.set_behind(event_type, &path).filter(|name| *name != self.plan.set)
        else {
            return Ok(());
        };
        let cause = format!(
            "the set `{other}` decides the {what} of {path}: state the same here, or change it there"
        );
        Err(Error::invalid(&declaration.location, cause))
    }

    /// Describes a grant that the plan ends.
    fn shown_unless_of_other_set(&self, item: &Item<'_>, grant: &Grant) -> Result<Permission, Error> {
        let place =
            (&item.object.object_type, item.declaration.map_or(Dialect::Arm16, |known| known.dialect));
        let shown = Entry::of(grant).to_permission(self.catalog, identity_of(grant).name, place);
        match (self.ledger.set_of(grant.id).filter(|name| *name != self.plan.set), item.declaration) {
            (Some(other), Some(declaration)) => {
                let path = path_of(&item.object);
                let cause = format!("`{shown}` on {path} belongs to the set `{other}`: change it there");
                Err(Error::invalid(&declaration.location, cause))
            }
            _ => Ok(shown),
        }
    }

    async fn warn_of_inheritance(&mut self, items: &[Item<'_>]) -> Result<(), Error> {
        let mut by_subject: BTreeMap<&str, Vec<Placed>> = BTreeMap::new();
        for item in items {
            let above = inherited::scopes_above(item.object.id, &self.objects);
            let is_absent = item.declaration.is_some_and(|declaration| declaration.ensure == Ensure::Absent);
            let subjects: BTreeMap<_, _> =
                item.wanted.iter().map(|(entry, shown)| (&shown.identity, &entry.subject)).collect();
            for (name, subject) in subjects {
                if !by_subject.contains_key(subject.as_str()) {
                    by_subject.insert(subject, self.entries_after(subject).await?);
                }
                let entries = by_subject.get(subject.as_str()).map_or(&[][..], Vec::as_slice);
                let found = inherited::on(self.catalog, &item.object, &above, entries);
                let keys: Vec<_> = found.surplus.iter().map(|key| key.as_str()).collect();
                let warning = if is_absent { Warning::still_inherited } else { Warning::narrowing };
                if !keys.is_empty() && (is_absent || found.is_repeated) {
                    self.plan.warnings.push(warning(&path_of(&item.object), name, &some_of(&keys)));
                }
            }
        }
        Ok(())
    }

    /// Returns the lasting entries that a subject has after the plan.
    async fn entries_after(&self, subject: &str) -> Result<Vec<Placed>, Error> {
        let grants: Vec<Grant> =
            self.api.all("/grants", &[("subject", subject.to_owned())], ROWS_MAX).await?;
        let staying =
            grants.iter().filter(|grant| is_listed(grant) && !self.batch.revoke.contains(&grant.id));
        let placed = staying.filter_map(|grant| match &grant.scope {
            ScopeRef::Global => Some((None, Entry::of(grant))),
            ScopeRef::Object { object } => Some((Some(object.id), Entry::of(grant))),
            ScopeRef::Hidden => None,
        });
        let issued = self.issued.iter().filter(|(_, entry)| entry.subject == subject).cloned();
        Ok(placed.filter(|(_, entry)| !entry.is_temporary).chain(issued).collect())
    }

    /// Lets the server decide the batch without making it, and adds who gains and loses.
    async fn finish(self, items: &[Item<'_>], is_for_drift: bool) -> Result<Plan, Error> {
        let Self { mut batch, mut plan, api, .. } = self;
        for (what, count, maximum) in [
            ("issues", batch.issue.len(), GRANTS_MAX),
            ("revokes", batch.revoke.len(), GRANTS_MAX),
            ("changes the inheritance of", batch.inheritance.len(), OBJECTS_MAX),
            ("transfers", batch.transfers.len(), OBJECTS_MAX),
        ] {
            if count > maximum {
                let noun = if maximum == GRANTS_MAX { "grants" } else { "objects" };
                let cause = format!(
                    "one apply {what} at most {maximum} {noun}, not {count}: change the files in steps"
                );
                return Err(Error::Refused(cause));
            }
        }
        batch.revoke.reverse();
        plan.steps = to_json(&batch)?;
        if plan.changes.is_empty() {
            return Ok(plan);
        }
        let changed = items.iter().map(|item| &item.object);
        let changed: Vec<_> = changed
            .filter(|object| plan.changes.iter().any(|change| change.path == path_of(object)))
            .collect();
        effects::add_to(api, plan, &changed, is_for_drift).await
    }
}
