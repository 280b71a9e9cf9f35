//! Who gains and who loses access, and whether the caller locks themselves out.

use super::entries::access_names;
use crate::{
    accounts::{Accounts, Person},
    path::ObjectPath,
    tree::{Node, Tree},
};
use charter_acl::{ACCESS_ROWS_MAX, AccessChange, Lockout, Plan};
use charter_security_descriptor::{
    ObjectKind, Sid,
    rights::{READ_CONTROL, READ_DATA, WRITE_DAC},
};
use std::{
    collections::{HashMap, HashSet},
    rc::Rc,
};

const LOCKOUTS_MAX: usize = 100;
const ADMINISTRATORS: u32 = 544;

/// The position of a person, the rights that they gain, and those that they lose.
type Difference = (usize, u32, u32);

/// Fills in the plan's rows of access and its lock-outs.
pub(crate) fn compare(tree: &Tree, accounts: &Accounts, plan: &mut Plan) {
    let people = accounts.people(&tree.sids());
    // Most objects of a tree have the same descriptors as many others.
    let mut computed = HashMap::new();
    let mut differences: HashMap<&ObjectPath, Rc<[Difference]>> = HashMap::new();
    let mut first = Vec::new();
    let mut repeated = Vec::new();
    let mut total = 0;
    for (path, node) in tree.nodes.iter().filter(|(_, node)| !node.is_outside) {
        let parent = tree.parent(path);
        let key = (&node.before, &node.after, parent.map(|parent| (&parent.before, &parent.after)));
        let own: Rc<[Difference]> =
            Rc::clone(computed.entry(key).or_insert_with(|| differ(&people, node, parent)));
        let above = path.parent().and_then(|parent| differences.get(&parent));
        total += own.len();
        // If there are too many rows, those that only repeat the folder above are left out first.
        for difference in own.iter() {
            let is_repeated = above.is_some_and(|above| above.binary_search(difference).is_ok());
            let rows = if is_repeated { &mut repeated } else { &mut first };
            if rows.len() < ACCESS_ROWS_MAX {
                rows.push((path, *difference));
            }
        }
        differences.insert(path, own);
    }
    let mut rows: Vec<_> = first.into_iter().chain(repeated).take(ACCESS_ROWS_MAX).collect();
    rows.sort_unstable();
    let row = |(path, (person, gains, loses)): (&ObjectPath, Difference)| {
        let user = people.get(person)?.name.clone();
        Some(AccessChange {
            user,
            path: path.to_string(),
            gains: access_names(gains),
            loses: access_names(loses),
        })
    };
    plan.access = rows.into_iter().filter_map(row).collect();
    plan.access_omitted = total - plan.access.len();
    plan.lockouts = lockouts(tree, accounts, &people);
}

/// Finds a user who gains or loses a right in the `present` tree, and does so nowhere in the `reviewed` one. It also
/// finds a lock-out where the review had none. Returns what it found, for a message.
pub(crate) fn beyond_review(present: &Tree, reviewed: &Tree, accounts: &Accounts) -> Option<String> {
    let people = accounts.people(&(&reviewed.sids() | &present.sids()));
    let mut gained = HashMap::<usize, u32>::new();
    let mut lost = HashMap::<usize, u32>::new();
    for (_, (person, gains, loses)) in distinct_differences(reviewed, &people) {
        *gained.entry(person).or_default() |= gains;
        *lost.entry(person).or_default() |= loses;
    }
    for (path, (person, gains, loses)) in distinct_differences(present, &people) {
        let exceeds =
            |rights: u32, shown: &HashMap<usize, u32>| rights & !shown.get(&person).unwrap_or(&0) != 0;
        if exceeds(gains, &gained) || exceeds(loses, &lost) {
            let name = people.get(person).map_or("a user", |person| &person.name);
            return Some(format!("on {path}, {name} would gain or lose rights that the plan does not show"));
        }
    }
    let Lockout { user, path } = lockouts(present, accounts, &people).into_iter().next()?;
    let is_new = lockouts(reviewed, accounts, &people).is_empty();
    is_new.then(|| format!("{user} could no longer change the permissions of {path}"))
}

/// Returns the differences on one of all objects that have the same descriptors.
fn distinct_differences<'a>(
    tree: &'a Tree,
    people: &'a [Person],
) -> impl Iterator<Item = (&'a ObjectPath, Difference)> {
    let mut seen = HashSet::new();
    tree.nodes.iter().filter(|(_, node)| !node.is_outside).flat_map(move |(path, node)| {
        let parent = tree.parent(path);
        let key = (&node.before, &node.after, parent.map(|parent| (&parent.before, &parent.after)));
        let differences = if seen.insert(key) { differ(people, node, parent).to_vec() } else { Vec::new() };
        differences.into_iter().map(move |difference| (path, difference))
    })
}

fn differ(people: &[Person], node: &Node, parent: Option<&Node>) -> Rc<[Difference]> {
    let difference = |(position, person): (usize, &Person)| {
        let before = node.before.access_in(parent.map(|parent| &*parent.before), &person.token);
        let after = node.after.access_in(parent.map(|parent| &*parent.after), &person.token);
        (before != after).then_some((position, after & !before, before & !after))
    };
    people.iter().enumerate().filter_map(difference).collect()
}

/// A file of descriptors has no caller, so it guards the built-in administrators.
fn lockouts(tree: &Tree, accounts: &Accounts, people: &[Person]) -> Vec<Lockout> {
    let Some(caller) = accounts.caller.or(Sid::BUILTIN.with_rid(ADMINISTRATORS)) else { return Vec::new() };
    let token = accounts.token(Some(caller));
    let is_locked = |node: &Node| {
        // The next plan has to list a folder, too.
        let needed = READ_CONTROL | WRITE_DAC | if node.kind == ObjectKind::Folder { READ_DATA } else { 0 };
        let had = |token| node.before.access(token) & needed == needed;
        let has = |token| node.after.access(token) & needed == needed;
        if has(&token) || had(&token) {
            return !has(&token);
        }
        // No known group explains the caller's access, so they may be in any group whose members are unknown.
        let mut unlisted = people.iter().filter(|person| person.is_unlisted && accounts.caller.is_some());
        node.before.access(&token) & !node.after.access(&token) & needed != 0
            || unlisted.any(|person| had(&person.token) && !has(&person.token))
    };
    let locked = tree.nodes.iter().filter(|(_, node)| node.before != node.after && is_locked(node));
    let lockout =
        |(path, _): (&ObjectPath, _)| Lockout { user: accounts.name(&caller), path: path.to_string() };
    locked.take(LOCKOUTS_MAX).map(lockout).collect()
}
