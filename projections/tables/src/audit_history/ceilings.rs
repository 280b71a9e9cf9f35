//! The entries about ceilings, with their terms before and after.

use super::Entry;
use charter_events::{CeilingEvent, CeilingSet, GroupId};
use charter_policy::{Caller, Policy};

pub(super) fn entry<'a>(mut entry: Entry<'a>, event: CeilingEvent<'_>) -> Entry<'a> {
    let policy = entry.before;
    let (old, new) = match event {
        CeilingEvent::Set(e) => (policy.ceiling(e.ceiling), Some(e)),
        CeilingEvent::Removed(e) => (policy.ceiling(e.ceiling), None),
    };
    let Some(known) = new.or(old.as_ref()) else { return entry };
    for (name, items) in old.iter().flat_map(|terms| lists(policy, terms)) {
        entry = entry.old_list(name, items.iter().map(String::as_str));
    }
    for (name, items) in new.iter().flat_map(|terms| lists(policy, terms)) {
        entry = entry.new_list(name, items.iter().map(String::as_str));
    }
    let summary = format!("{} the ceiling {}", if new.is_some() { "set" } else { "removed" }, known.slug);
    entry
        .scope(known.scope)
        .name("ceiling", known.slug.as_str())
        .search_term(&summary)
        .new_value("summary", summary)
}

/// `*` stands for all permissions, and for everyone.
fn lists(policy: &Policy, terms: &CeilingSet) -> [(&'static str, Vec<String>); 3] {
    let all = || vec!["*".to_owned()];
    let slug = |id: &GroupId| {
        policy
            .group(*id)
            .map_or_else(|| id.to_string(), |group| policy.slug_for(&Caller::System, group.slug.as_str()))
    };
    let keys =
        terms.permissions.as_ref().map_or_else(all, |keys| keys.iter().map(ToString::to_string).collect());
    let binds = terms.binds.as_ref().map_or_else(all, |groups| groups.iter().map(slug).collect());
    [("permissions", keys), ("binds", binds), ("excepts", terms.excepts.iter().map(slug).collect())]
}
