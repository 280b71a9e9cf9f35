//! What the log says about sets. The server records the set of each apply, and the grants that an apply issues are the
//! set's managed entries. So there is no state beside the log, and every user who plans sees the same.

use crate::api::{Api, ROWS_MAX, name_of};
use charter_acl::{Cause, Error, Record};
use charter_api_types::{AuditEntry, GrantBatch};
use charter_events::{GrantId, Offset};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Searches that find all applies and all undos, and perhaps more.
const SEARCHES: [&str; 2] = ["acl set", "undoes"];
/// The most events of all applies, and the most of all undos.
const EVENTS_MAX: usize = 500_000;
const ISSUED: &str = "grant.issued";
const REVOKED: &str = "grant.revoked";
pub(crate) const INHERITANCE: &str = "object.inheritance_changed";
pub(crate) const TRANSFERRED: &str = "object.transferred";

fn first_offset(entry: &AuditEntry) -> u64 {
    entry.offset.get().saturating_sub(entry.command_index.into())
}

/// Returns `user:<id>` or `group:<id>`.
fn subject_of(entry: &AuditEntry) -> Option<String> {
    let user = entry.user.as_ref().map(|user| format!("user:{}", user.id));
    user.or_else(|| Some(format!("group:{}", entry.group.as_ref()?.id)))
}

/// An apply, or an undo of an apply or of such an undo.
struct Command {
    set: String,
    /// The events, oldest first.
    events: Vec<AuditEntry>,
}

/// A grant that a set manages, or once did.
struct Managed {
    set: String,
    issued: AuditEntry,
}

pub(crate) struct Ledger {
    /// The commands by their first offset.
    commands: BTreeMap<u64, Command>,
    grants: BTreeMap<GrantId, Managed>,
}

impl Ledger {
    pub(crate) async fn read(api: &Api) -> Result<Self, Error> {
        let mut events = BTreeMap::new();
        for search in SEARCHES {
            let found = api.all::<AuditEntry>("/audit", &[("q", search.to_owned())], EVENTS_MAX).await;
            let found = found.map_err(|error| match error {
                Error::Denied(cause) => {
                    Error::Denied(format!("{cause}: the log says which entries a set manages"))
                }
                other => other,
            })?;
            events.extend(found.into_iter().map(|event| (event.offset, event)));
        }
        let mut ledger = Self { commands: BTreeMap::new(), grants: BTreeMap::new() };
        for event in events.into_values() {
            let applied = event.set.clone();
            let undone = event.undoes.map(Offset::get);
            if let Some(grant) = event.grant.filter(|_| event.type_name == ISSUED) {
                let set = match undone {
                    Some(undone) => ledger.set_restored_by(api, &event, undone).await?,
                    None => applied.clone(),
                };
                ledger.grants.extend(set.map(|set| (grant, Managed { set, issued: event.clone() })));
            }
            let Some(set) = applied.or_else(|| Some(ledger.commands.get(&undone?)?.set.clone())) else {
                continue;
            };
            let command = ledger.commands.entry(first_offset(&event));
            command.or_insert_with(|| Command { set, events: Vec::new() }).events.push(event);
        }
        Ok(ledger)
    }

    /// An undo issues a revoked grant again with a new id. This returns the set that managed the revoked one.
    async fn set_restored_by(
        &self,
        api: &Api,
        issued: &AuditEntry,
        undone: u64,
    ) -> Result<Option<String>, Error> {
        let terms = |event: &AuditEntry| {
            (subject_of(event), [&event.object, &event.role].map(|part| part.as_ref().map(|part| part.id)))
        };
        let find = |events: &[AuditEntry]| {
            let is_original = |event: &&AuditEntry| {
                event.type_name == REVOKED && first_offset(event) == undone && event.old == issued.new
            };
            let original = events.iter().filter(is_original).find(|event| terms(event) == terms(issued))?;
            self.set_of(original.grant?).map(str::to_owned)
        };
        if let Some(command) = self.commands.get(&undone) {
            return Ok(find(&command.events));
        }
        let wanted = terms(issued);
        let is_known = self.grants.values().any(|grant| terms(&grant.issued) == wanted);
        let Some(subject) = subject_of(issued).filter(|_| is_known) else { return Ok(None) };
        let range = [("from", undone.to_string()), ("to", issued.offset.to_string())];
        let query = [&range[..], &[("type", REVOKED.to_owned()), ("subject", subject)]].concat();
        Ok(find(&api.all("/audit", &query, EVENTS_MAX).await?))
    }

    pub(crate) fn set_of(&self, grant: GrantId) -> Option<&str> {
        self.grants.get(&grant).map(|managed| managed.set.as_str())
    }

    /// Returns the existing objects on which a set may still have grants.
    pub(crate) fn objects_of(&self, set: &str) -> BTreeSet<&str> {
        let events = self.commands.values().flat_map(|command| &command.events);
        let revoked: BTreeSet<_> =
            events.filter(|event| event.type_name == REVOKED).filter_map(|event| event.grant).collect();
        let left = self.grants.iter().filter(|(id, managed)| managed.set == set && !revoked.contains(id));
        left.filter_map(|(_, managed)| managed.issued.object.as_ref()?.reference.as_deref()).collect()
    }

    /// Returns the id of a set's newest apply or undo, or 0.
    pub(crate) fn last_apply(&self, set: &str) -> u64 {
        let last = self.commands.values().rfind(|command| command.set == set);
        last.and_then(|command| command.events.last()).map_or(0, |event| event.offset.get())
    }

    /// Finds a command by the offset of one of its events, and returns that with the paths that it changed.
    pub(crate) fn find(&self, id: &str) -> Option<(Offset, Vec<String>)> {
        let offset = Offset::new(id.parse().ok()?)?;
        let (_, command) = self.commands.range(..=offset.get()).next_back()?;
        let paths = command.events.iter().filter_map(|event| event.object.as_ref()?.reference.clone());
        let paths = paths.collect::<BTreeSet<_>>().into_iter().collect();
        command.events.iter().any(|event| event.offset == offset).then_some((offset, paths))
    }

    /// Returns the set whose apply last changed an object's inheritance or owner, if it still has entries there.
    pub(crate) fn set_behind(&self, event_type: &str, path: &str) -> Option<&str> {
        let changes_it = |event: &&AuditEntry| {
            event.type_name == event_type
                && event.object.as_ref().is_some_and(|object| object.reference.as_deref() == Some(path))
        };
        let last = self.commands.values().rev().find_map(|command| command.events.iter().find(changes_it))?;
        last.set.as_deref().filter(|set| self.objects_of(set).contains(path))
    }

    pub(crate) fn history(&self, set: &str) -> Vec<Record> {
        let commands = self.commands.values().rev().filter(|command| command.set == set);
        commands.filter_map(|command| self.record(command)).collect()
    }

    fn record(&self, command: &Command) -> Option<Record> {
        let last = command.events.last()?;
        let undone = last.undoes.and_then(|first| self.commands.get(&first.get())?.events.last());
        let kinds =
            [(ISSUED, "issued"), (REVOKED, "revoked"), (INHERITANCE, "inheritance"), (TRANSFERRED, "owner")];
        let counts = kinds.into_iter().filter_map(|(kind, word)| {
            let count = command.events.iter().filter(|event| event.type_name == kind).count();
            (count > 0).then(|| format!("{word} {count}"))
        });
        let parts: Vec<_> =
            undone.map(|event| format!("undo of {}", event.offset)).into_iter().chain(counts).collect();
        Some(Record {
            id: last.offset.to_string(),
            at: last.recorded_at.to_string(),
            by: actor_of(last),
            reason: last.given_reason.clone(),
            summary: parts.join(", "),
        })
    }

    /// Returns the changes outside the set that a batch reverses, oldest first on each object.
    pub(crate) async fn causes(&self, api: &Api, set: &str, batch: &GrantBatch) -> Result<Vec<Cause>, Error> {
        let mut causes = Vec::new();
        for object in batch.unchanged.iter().map(|seen| &seen.object) {
            let found = api.list::<AuditEntry>("/audit", &[("object", object.clone())], ROWS_MAX).await?;
            // What the batch sets: the grants of subjects, the inheritance, the owner. The set's last word on one of
            // these ends the search for it.
            let issued =
                batch.issue.iter().filter(|grant| grant.scope == *object).map(|grant| grant.subject.as_str());
            let mut open: BTreeSet<&str> = issued.collect();
            open.extend(
                batch.inheritance.iter().any(|change| change.object == *object).then_some(INHERITANCE),
            );
            open.extend(batch.transfers.iter().any(|change| change.object == *object).then_some(TRANSFERRED));
            let mut here = Vec::new();
            for event in found.rows {
                let is_by_set = event.set.as_deref() == Some(set);
                let subject = subject_of(&event).unwrap_or_default();
                let is_cause = match event.grant {
                    None => open.remove(event.type_name.as_str()) && !is_by_set,
                    Some(_) if is_by_set => {
                        open.remove(subject.as_str());
                        false
                    }
                    Some(grant) if event.type_name == ISSUED => batch.revoke.contains(&grant),
                    Some(grant) => self.set_of(grant) == Some(set) && open.contains(subject.as_str()),
                };
                here.extend(is_cause.then(|| cause_of(&event)));
            }
            causes.extend(here.into_iter().rev());
        }
        Ok(causes)
    }
}

fn actor_of(event: &AuditEntry) -> String {
    let module = event.actor.module.as_ref().map(|name| format!("module:{name}"));
    event.actor.user.as_ref().map(name_of).or(module).unwrap_or_else(|| event.actor.kind.clone())
}

fn cause_of(event: &AuditEntry) -> Cause {
    let group = event.group.as_ref().and_then(|group| group.reference.as_ref().or(group.name.as_ref()));
    let subject = event.user.as_ref().map(|user| format!("user:{}", name_of(user)));
    let subject = subject.or_else(|| group.map(|name| format!("group:{name}"))).unwrap_or_default();
    let inherits = event.new.as_ref().and_then(|new| new.get("inherits")).and_then(Value::as_bool);
    let what = match event.type_name.as_str() {
        ISSUED => format!("a grant to {subject} was issued"),
        REVOKED => format!("a grant to {subject} was revoked"),
        INHERITANCE => {
            format!("inheritance was turned {}", if inherits == Some(true) { "on" } else { "off" })
        }
        TRANSFERRED => format!("it was transferred to {subject}"),
        other => format!("`{other}` for {subject}"),
    };
    Cause {
        path: event.object.as_ref().and_then(|object| object.reference.clone()).unwrap_or_default(),
        what: format!("{what} (event {})", event.offset),
        by: Some(actor_of(event)),
        at: Some(event.recorded_at.to_string()),
        reason: event.reason.clone(),
    }
}
