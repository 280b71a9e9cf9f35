//! Compares a set with the server's objects, and builds the batch that makes them equal.

use crate::{
    api::{Api, Identity, ObjectState, ROWS_MAX, path_of, reference_of, to_json, version_of},
    catalog::Catalog,
    denies::DenyChecker,
    effects,
    entry::{Entry, identity_of, is_listed},
    escalations,
    inherited::{self, Placed},
    ledger::{INHERITANCE, Ledger, TRANSFERRED},
    shown,
};
use charter_acl::{
    Declaration, Dialect, Ensure, Error, Location, Permission, Plan, Rule, Set, Warning, WarningKind,
    reconcile, some_of,
};
use charter_api_types::{Grant, GrantBatch, InheritanceChange, ObjectRow, OwnerChange, ScopeRef};
use charter_events::{Effect, ObjectId};
use std::collections::BTreeMap;

/// The limits of the server's batch: grants to issue or to revoke, objects to change, and objects to compare.
const GRANTS_MAX: usize = 400;
const OBJECTS_MAX: usize = 100;
pub(crate) const UNCHANGED_MAX: usize = 1_000;

/// An object that the set declares, or on which it has entries.
struct Item<'a> {
    state: ObjectState,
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
    /// Whether the plan is only shown. Then what an apply would refuse is a warning.
    is_for_drift: bool,
}

pub(crate) async fn make(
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
        plan: Plan {
            set: set.name.clone(),
            last_apply: Some(ledger.last_apply(&set.name)),
            ..Plan::default()
        },
        is_for_drift,
    };
    let items = planner.read(set).await?;
    let mut changed = Vec::new();
    let mut unchanged = Vec::new();
    for item in &items {
        let count = planner.step_count();
        planner.compare_entries(item)?;
        planner.compare_settings(item).await?;
        if planner.step_count() > count { &mut changed } else { &mut unchanged }.push(&item.state);
    }
    // Drift needs every changed object for its causes. A plan with more of them than fit is refused.
    for state in changed.iter().chain(&unchanged).take(changed.len().max(UNCHANGED_MAX)) {
        planner.batch.unchanged.push(version_of(&state.object, &state.grants)?);
    }
    planner.warn_of_escalations(&items).await?;
    planner.warn_of_inheritance(&items).await?;
    planner.warn_of_denies(&items).await?;
    planner.finish(&changed).await
}

impl Planner<'_> {
    /// Reads all items, parents first.
    async fn read<'s>(&mut self, set: &'s Set) -> Result<Vec<Item<'s>>, Error> {
        let mut items: BTreeMap<String, Item<'s>> = BTreeMap::new();
        for declaration in &set.declarations {
            let item = self.read_declared(declaration).await?;
            let path = path_of(&item.state.object);
            if let Some(first) = items.insert(path.clone(), item).and_then(|first| first.declaration) {
                let cause = format!("{path} is already declared at {}: join the two", first.location);
                return Err(Error::invalid(&declaration.location, cause));
            }
        }
        for path in self.ledger.objects_of(&set.name) {
            if !items.contains_key(path) {
                let hidden = || Error::Denied(format!("the set has entries on {path}, which you can't see"));
                let object = self.api.object(path).await?.ok_or_else(hidden)?;
                let state = self.api.state_of(object).await?;
                items.insert(path.to_owned(), Item { state, declaration: None, wanted: Vec::new() });
            }
        }
        let mut items: Vec<_> = items.into_values().collect();
        for item in &items {
            self.api.read_folders(&item.state.object, &mut self.objects).await?;
            self.objects.insert(item.state.object.id, item.state.object.clone());
        }
        let parent = |id: &ObjectId| self.objects.get(id)?.parent.as_ref().map(|parent| parent.id);
        let depth = |id| std::iter::successors(Some(id), parent).take(self.objects.len()).count();
        items.sort_by_cached_key(|item| depth(item.state.object.id));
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
            let is_absent = declaration.ensure == Ensure::Absent;
            let entries = Entry::declared(
                self.catalog,
                permission,
                &identity,
                &object.object_type,
                declaration.dialect,
                is_absent,
            )?;
            let shown = Permission { identity: identity.name, ..permission.clone() };
            wanted.extend(entries.into_iter().map(|entry| (entry, shown.clone())));
        }
        Ok(Item { state: self.api.state_of(object).await?, declaration: Some(declaration), wanted })
    }

    async fn identity(&mut self, text: &str, location: &Location) -> Result<Identity, Error> {
        if let Some(known) = self.identities.get(text) {
            return Ok(known.clone());
        }
        let identity = self.api.identity(text, location).await?;
        self.identities.insert(text.to_owned(), identity.clone());
        Ok(identity)
    }

    const fn step_count(&self) -> usize {
        let batch = &self.batch;
        batch.issue.len() + batch.revoke.len() + batch.inheritance.len() + batch.transfers.len()
    }

    fn compare_entries(&mut self, item: &Item<'_>) -> Result<(), Error> {
        let ledger = self.ledger;
        let set = self.plan.set.clone();
        let grants: Vec<_> = item
            .state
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
            self.batch.issue.push(entry.to_request(reference_of(&item.state.object), adopted));
            self.issued.push((Some(item.state.object.id), entry.clone()));
        }
        for (entry, grant) in &grants {
            let is_removed =
                result.remove.contains(entry) && (item.declaration.is_some() || is_managed(grant));
            if !is_removed && !result.adopt.contains(entry) {
                continue;
            }
            self.refuse_grant_of_other_set(item, grant)?;
            self.batch.revoke.push(grant.id);
        }
        if item.declaration.is_none() && !managed.is_empty() {
            self.plan.warnings.push(Warning::undeclared(&path_of(&item.state.object)));
        }
        Ok(())
    }

    /// Children come first in the batch here, because these changes may end the caller's permissions below them.
    async fn compare_settings(&mut self, item: &Item<'_>) -> Result<(), Error> {
        let Some(declaration) = item.declaration else { return Ok(()) };
        let object = &item.state.object;
        if let Some(inherits) =
            declaration.inherit_parent_permissions.filter(|wanted| *wanted != object.inherits)
        {
            self.refuse_other_set(item, INHERITANCE, "inheritance")?;
            self.batch.inheritance.insert(0, InheritanceChange { object: reference_of(object), inherits });
            self.objects.insert(object.id, ObjectRow { inherits, ..object.clone() });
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
        self.refuse_other_set(item, TRANSFERRED, "owner")?;
        for grant in item.state.grants.iter().filter(|grant| is_denied(&Entry::of(grant))) {
            if !self.batch.revoke.contains(&grant.id) {
                self.refuse_grant_of_other_set(item, grant)?;
            }
        }
        self.batch.transfers.insert(0, OwnerChange { object: reference_of(object), owner: id.to_owned() });
        Ok(())
    }

    /// Two sets that disagree about a setting would take turns at changing it.
    fn refuse_other_set(&mut self, item: &Item<'_>, event_type: &str, what: &str) -> Result<(), Error> {
        let path = path_of(&item.state.object);
        let Some(other) = self.ledger.set_behind(event_type, &path).filter(|name| *name != self.plan.set)
        else {
            return Ok(());
        };
        let cause = format!(
            "the set `{other}` decides the {what} of {path}: state the same here, or change it there"
        );
        self.refuse(item, cause)
    }

    fn refuse_grant_of_other_set(&mut self, item: &Item<'_>, grant: &Grant) -> Result<(), Error> {
        let Some(other) = self.ledger.set_of(grant.id).filter(|name| *name != self.plan.set) else {
            return Ok(());
        };
        let object_type = &item.state.object.object_type;
        let dialect = item.declaration.map_or(Dialect::Arm16, |known| known.dialect);
        let shown =
            Entry::of(grant).to_permission(self.catalog, identity_of(grant).name, object_type, dialect);
        let cause = format!(
            "`{shown}` on {} belongs to the set `{other}`: change it there",
            path_of(&item.state.object)
        );
        self.refuse(item, cause)
    }

    /// Refuses a declaration. Drift continues, so that one grant can't keep it from reporting the others.
    fn refuse(&mut self, item: &Item<'_>, cause: String) -> Result<(), Error> {
        let Some(declaration) = item.declaration else { return Ok(()) };
        if !self.is_for_drift {
            return Err(Error::invalid(&declaration.location, cause));
        }
        self.plan.warnings.push(Warning { kind: WarningKind::Other, path: String::new(), message: cause });
        Ok(())
    }

    async fn warn_of_escalations(&mut self, items: &[Item<'_>]) -> Result<(), Error> {
        let kind_of = |item: &Item<'_>| match item.declaration {
            Some(declaration) if declaration.purge => Some(WarningKind::NotPurged),
            _ => self.is_for_drift.then_some(WarningKind::Escalation),
        };
        let objects: Vec<_> = items.iter().filter_map(|item| Some((&item.state, kind_of(item)?))).collect();
        self.plan.warnings.extend(escalations::on(self.api, &objects).await?);
        Ok(())
    }

    async fn warn_of_denies(&mut self, items: &[Item<'_>]) -> Result<(), Error> {
        let is_present =
            |item: &&Item<'_>| item.declaration.is_some_and(|known| known.ensure == Ensure::Present);
        let is_deny = |(entry, _): &&(Entry, Permission)| entry.effect == Effect::Deny;
        let has_deny = |item: &&Item<'_>| item.wanted.iter().any(|wanted| is_deny(&wanted));
        let denying: Vec<_> = items.iter().filter(is_present).filter(has_deny).collect();
        if denying.is_empty() {
            return Ok(());
        }
        let mut checker = DenyChecker::new(self.api, self.catalog).await?;
        for item in denying {
            let beside = self.entries_on(item);
            for (deny, shown) in item.wanted.iter().filter(is_deny) {
                for message in checker.check(deny, &shown.identity, &beside).await? {
                    let warning =
                        Warning { kind: WarningKind::Other, path: path_of(&item.state.object), message };
                    // One permission may stand for several grants.
                    if !self.plan.warnings.contains(&warning) {
                        self.plan.warnings.push(warning);
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns the entries that an object has after the plan, with the grants of its owner and of escalations.
    fn entries_on(&self, item: &Item<'_>) -> Vec<Entry> {
        let reference = reference_of(&item.state.object);
        let transfer = self.batch.transfers.iter().find(|change| change.object == reference);
        let after = |grant: &Grant| match transfer.filter(|_| grant.owner_grant) {
            Some(change) => Entry { subject: format!("user:{}", change.owner), ..Entry::of(grant) },
            None => Entry::of(grant),
        };
        let staying = item.state.grants.iter().filter(|grant| !self.batch.revoke.contains(&grant.id));
        staying.map(after).chain(item.wanted.iter().map(|(entry, _)| entry.clone())).collect()
    }

    async fn warn_of_inheritance(&mut self, items: &[Item<'_>]) -> Result<(), Error> {
        let mut by_subject: BTreeMap<&str, Vec<Placed>> = BTreeMap::new();
        for item in items {
            let above = inherited::scopes_above(item.state.object.id, &self.objects);
            let is_absent = item.declaration.is_some_and(|declaration| declaration.ensure == Ensure::Absent);
            let subjects: BTreeMap<_, _> =
                item.wanted.iter().map(|(entry, shown)| (&shown.identity, &entry.subject)).collect();
            for (name, subject) in subjects {
                if !by_subject.contains_key(subject.as_str()) {
                    by_subject.insert(subject, self.entries_after(subject).await?);
                }
                let entries = by_subject.get(subject.as_str()).map_or(&[][..], Vec::as_slice);
                let found = inherited::on(self.catalog, &item.state.object, &above, entries);
                let keys: Vec<_> = found.surplus.iter().map(|key| key.as_str()).collect();
                let warning = if is_absent { Warning::still_inherited } else { Warning::narrowing_but_set };
                if !keys.is_empty() && (is_absent || found.is_repeated) {
                    self.plan.warnings.push(warning(&path_of(&item.state.object), name, &some_of(&keys)));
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

    /// Derives the changes from the batch, lets the server decide it without making it, and adds who gains and loses.
    async fn finish(self, changed: &[&ObjectState]) -> Result<Plan, Error> {
        let Self { mut batch, mut plan, api, catalog, identities, is_for_drift, .. } = self;
        batch.revoke.reverse();
        plan.steps = to_json(&batch)?;
        let lines = shown::lines_of(catalog, &batch, changed.iter().copied(), identities.values())?;
        plan.changes = lines.into_iter().map(|line| line.change).collect();
        match excess_of(&batch) {
            Some(cause) if is_for_drift => Ok(effects::not_previewed(plan, &cause)),
            Some(cause) => Err(Error::Refused(format!("{cause}: change the files in steps"))),
            None if plan.changes.is_empty() => Ok(plan),
            None => {
                let changed: Vec<_> = changed.iter().map(|state| &state.object).collect();
                effects::add_to(api, plan, &changed, is_for_drift).await
            }
        }
    }
}

/// Names the first limit of the server that a batch exceeds.
fn excess_of(batch: &GrantBatch) -> Option<String> {
    let limits = [
        ("issues", batch.issue.len(), GRANTS_MAX, "grants"),
        ("revokes", batch.revoke.len(), GRANTS_MAX, "grants"),
        ("changes the inheritance of", batch.inheritance.len(), OBJECTS_MAX, "objects"),
        ("transfers", batch.transfers.len(), OBJECTS_MAX, "objects"),
    ];
    let (verb, count, maximum, noun) = limits.into_iter().find(|(_, count, maximum, _)| count > maximum)?;
    Some(format!("one apply {verb} at most {maximum} {noun}, not {count}"))
}
