//! Compares the changes in a saved plan with those that its steps give.
//!
//! Their words may differ: plans of earlier releases show rights as the files had them, with patterns, and in the
//! files' dialect and mapping. So rights are compared by the keys and roles that they stand for.

use crate::{
    catalog::{Catalog, Content, Meaning, Usage},
    shown::Line,
};
use charter_acl::{Action, Change, Dialect, Error, Right};
use std::collections::BTreeMap;

pub(crate) fn require_same(
    catalog: &Catalog<'_>,
    derived: &[Line<'_>],
    shown: &[Change],
) -> Result<(), Error> {
    if derived.iter().map(|line| &line.change).eq(shown) {
        return Ok(());
    }
    let mut groups: BTreeMap<Change, Group<'_>> = BTreeMap::new();
    for line in derived {
        groups.entry(split(&line.change).0).or_default().derived.push(line);
    }
    for change in shown {
        let (rest, rights) = split(change);
        let Some(group) = groups.get_mut(&rest) else {
            let what = change.what.escape_debug();
            let path = change.path.escape_debug();
            return Err(Error::not_as_shown(format!("no step has `{what}` on {path}")));
        };
        group.shown.get_or_insert_default().extend(rights);
    }
    let differing = groups.values().find(|group| !group.is_same(catalog));
    match differing.and_then(|group| group.derived.first()) {
        Some(Line { change, .. }) => Err(Error::not_as_shown(format!(
            "its steps have `{}` on {}, and its changes don't. If it was made with `--mapping`, give the same file",
            change.what, change.path
        ))),
        None => Ok(()),
    }
}

/// The changes that differ at most in their rights.
#[derive(Default)]
struct Group<'a> {
    derived: Vec<&'a Line<'a>>,
    /// The rights that the plan shows, if it has such a change at all.
    shown: Option<Vec<Right>>,
}

impl Group<'_> {
    fn is_same(&self, catalog: &Catalog<'_>) -> bool {
        let (Some(shown), Some(first)) = (&self.shown, self.derived.first()) else { return false };
        let Some(entry) = &first.entry else { return true };
        let mut done = Meaning::default();
        for entry in self.derived.iter().filter_map(|line| line.entry.as_ref()) {
            match &entry.content {
                Content::Role(slug) => done.roles.extend([slug.clone()]),
                Content::Keys(keys) => done.keys.extend(keys.iter().cloned()),
            }
        }
        Dialect::WORDS.iter().any(|(_, dialect)| {
            let object_type = &first.object.object_type;
            let usage = Usage { object_type, reach: entry.reach, effect: entry.effect, dialect: *dialect };
            catalog.meaning(shown, usage).is_ok_and(|meaning| meaning == done)
        })
    }
}

/// Takes the rights out of `allow user:tim read, execute (children_only) until TIME`.
fn split(change: &Change) -> (Change, Vec<Right>) {
    if change.action == Action::Set {
        return (change.clone(), Vec::new());
    }
    let mut words = change.what.split(' ');
    let mut rest: Vec<&str> = words.by_ref().take(2).collect();
    let mut rights = Vec::new();
    for word in words.by_ref() {
        rights.push(right_of(word.trim_end_matches(',')));
        if !word.ends_with(',') {
            break;
        }
    }
    rest.extend(words);
    (Change { what: rest.join(" "), ..change.clone() }, rights)
}

fn right_of(word: &str) -> Right {
    let named = Right::NAMED.into_iter().find(|right| right.to_string() == word);
    let role = word.strip_prefix("role:").map(|slug| Right::Role(slug.to_owned()));
    named.or(role).unwrap_or_else(|| Right::Key(word.to_owned()))
}
