//! The changes that a plan shows. They are derived from its batch, when it is made and again when it is applied. A
//! batch with a step that has no line is refused.

use crate::{
    api::{Identity, ObjectState, name_of, path_of, reference_of},
    catalog::{Catalog, Content},
    entry::{Entry, identity_of, is_listed},
};
use charter_acl::{Action, Change, Dialect, Error};
use charter_api_types::{Grant, GrantBatch, GrantCreate, ObjectRow};
use charter_events::{Effect, GrantId};
use std::collections::{BTreeMap, BTreeSet};

/// One change, with the entry that it is about.
pub(crate) struct Line<'a> {
    pub(crate) change: Change,
    pub(crate) object: &'a ObjectRow,
    pub(crate) entry: Option<Entry>,
}

struct Describer<'a, 'b> {
    /// It has the default mapping: a plan means the same to its reader, whatever mapping its author had.
    catalog: Catalog<'b>,
    batch: &'b GrantBatch,
    /// The names of the subjects that gain a grant or an object.
    names: BTreeMap<&'b str, &'b str>,
    /// The steps that have no line yet.
    issues: BTreeMap<&'b str, Vec<&'b GrantCreate>>,
    revocations: BTreeSet<GrantId>,
    settings: usize,
    lines: Vec<Line<'a>>,
}

/// Describes a batch, object by object. `identities` has the subjects that it names.
pub(crate) fn lines_of<'a, 'b>(
    catalog: &Catalog<'b>,
    batch: &'b GrantBatch,
    states: impl Iterator<Item = &'a ObjectState>,
    identities: impl Iterator<Item = &'b Identity>,
) -> Result<Vec<Line<'a>>, Error> {
    let mut describer = Describer {
        catalog: catalog.with_default_mapping(),
        batch,
        names: identities.map(|identity| (identity.subject.as_str(), identity.name.as_str())).collect(),
        issues: BTreeMap::new(),
        revocations: batch.revoke.iter().copied().collect(),
        settings: batch.inheritance.len() + batch.transfers.len(),
        lines: Vec::new(),
    };
    for request in &batch.issue {
        describer.issues.entry(&request.scope).or_default().push(request);
    }
    for state in states {
        describer.describe(state)?;
    }
    if let Some(scope) = describer.issues.keys().next() {
        let scope = scope.escape_debug();
        return Err(Error::not_as_shown(format!(
            "it issues a grant on `{scope}`, which is none of its objects"
        )));
    }
    if let Some(grant) = describer.revocations.first() {
        return Err(Error::not_as_shown(format!("it revokes {grant}, which is not an entry of its objects")));
    }
    if describer.settings > 0 {
        return Err(Error::not_as_shown("it changes a further owner or inheritance"));
    }
    Ok(describer.lines)
}

impl<'a> Describer<'a, '_> {
    fn describe(&mut self, state: &'a ObjectState) -> Result<(), Error> {
        let object = &state.object;
        let listed = state.grants.iter().filter(|grant| is_listed(grant));
        let (revoked, staying): (Vec<&Grant>, Vec<&Grant>) =
            listed.partition(|grant| self.revocations.remove(&grant.id));
        let issued = self.issued_on(object, &revoked)?;
        for (action, entry) in joined(&issued) {
            let name = self.name(&entry.subject)?;
            self.add_entry(object, action, name, entry, "");
        }
        for grant in revoked {
            let entry = Entry::of(grant);
            if !issued.iter().any(|(action, issued)| *action == Action::Adopt && *issued == entry) {
                let end = grant.expires_at.map(|end| format!(" until {end}")).unwrap_or_default();
                self.add_entry(object, Action::Remove, identity_of(grant).name, entry, &end);
            }
        }
        let batch = self.batch;
        let reference = reference_of(object);
        if let Some(change) = batch.inheritance.iter().find(|change| change.object == reference) {
            self.add_setting(object, format!("inheritance {}", if change.inherits { "on" } else { "off" }));
        }
        let Some(transfer) = batch.transfers.iter().find(|change| change.object == reference) else {
            return Ok(());
        };
        let owner = format!("user:{}", transfer.owner);
        let is_ended = |entry: &Entry| entry.subject == owner && entry.effect == Effect::Deny;
        if issued.iter().any(|(_, entry)| is_ended(entry)) {
            return Err(Error::not_as_shown(format!("its transfer of {} ends a new deny", path_of(object))));
        }
        let name = self.name(&owner)?;
        for entry in staying.into_iter().map(Entry::of).filter(is_ended) {
            self.add_entry(object, Action::Remove, name.clone(), entry, " (the transfer ends it)");
        }
        let was = object.owner.as_ref().map(|user| format!(" (was user:{})", name_of(user)));
        self.add_setting(object, format!("owner {name}{}", was.unwrap_or_default()));
        Ok(())
    }

    /// Returns the entries that are issued on an object. Only an adopted one has a beginning: that of its predecessor.
    fn issued_on(&mut self, object: &ObjectRow, revoked: &[&Grant]) -> Result<Vec<(Action, Entry)>, Error> {
        let requests = self.issues.remove(reference_of(object).as_str()).unwrap_or_default();
        let has_slug = |entry: &Entry| match &entry.content {
            Content::Role(slug) => self.catalog.roles().iter().any(|role| role.slug == *slug),
            Content::Keys(_) => true,
        };
        let issued = |request: &GrantCreate| {
            let entry = Entry::of_request(request).filter(has_slug)?;
            let Some(begin) = request.not_before else { return Some((Action::Add, entry)) };
            let is_adopted =
                revoked.iter().any(|grant| grant.issued_at == begin && Entry::of(grant) == entry);
            is_adopted.then_some((Action::Adopt, entry))
        };
        requests.into_iter().map(issued).collect::<Option<_>>().ok_or_else(|| {
            let path = path_of(object);
            Error::not_as_shown(format!("a grant on {path} begins later, ends, or has an unknown role"))
        })
    }

    /// A name in a step could come to stand for another account, so only ids have one here.
    fn name(&self, subject: &str) -> Result<String, Error> {
        let name = self.names.get(subject).map(|name| (*name).to_owned());
        name.ok_or_else(|| Error::not_as_shown(format!("`{}` is not an id", subject.escape_debug())))
    }

    fn add_entry(&mut self, object: &'a ObjectRow, action: Action, name: String, entry: Entry, note: &str) {
        let permission = entry.to_permission(&self.catalog, name, &object.object_type, Dialect::Arm16);
        let change = Change { path: path_of(object), action, what: format!("{permission}{note}") };
        self.lines.push(Line { change, object, entry: Some(entry) });
    }

    fn add_setting(&mut self, object: &'a ObjectRow, what: String) {
        self.settings = self.settings.saturating_sub(1);
        let change = Change { path: path_of(object), action: Action::Set, what };
        self.lines.push(Line { change, object, entry: None });
    }
}

/// Joins neighbours that differ only in their keys: a long list of keys is issued as several grants.
fn joined(issued: &[(Action, Entry)]) -> Vec<(Action, Entry)> {
    let mut joined: Vec<(Action, Entry)> = Vec::new();
    for (action, entry) in issued {
        if let Some((last_action, last)) = joined.last_mut()
            && (*last_action, &last.subject, last.effect, last.reach)
                == (*action, &entry.subject, entry.effect, entry.reach)
            && let (Content::Keys(keys), Content::Keys(more)) = (&mut last.content, &entry.content)
        {
            keys.extend(more.iter().cloned());
        } else {
            joined.push((*action, entry.clone()));
        }
    }
    joined
}
