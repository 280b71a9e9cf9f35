//! Whom a declared deny does not stop. Unlike on Windows, a user's own allow beats the deny of their group, and a
//! platform-wide wildcard beats every deny. Only warnings depend on this.

use crate::{
    api::{Api, ROWS_MAX, name_of},
    catalog::{Catalog, Content},
    entry::Entry,
};
use charter_acl::{Error, some_of};
use charter_api_types::{Grant, UserRef};
use charter_events::{Effect, Pattern, PermissionKey};
use std::collections::BTreeMap;

/// The most members of one group that are checked.
const MEMBERS_MAX: usize = 50_000;

/// The names of users, by `user:<id>`.
type Users = BTreeMap<String, String>;

/// The wildcards of a role, and a subject that has it platform-wide.
struct Wildcards {
    patterns: Vec<Pattern>,
    subject: String,
}

pub(crate) struct DenyChecker<'a> {
    api: &'a Api,
    catalog: &'a Catalog<'a>,
    wildcards: Vec<Wildcards>,
    members: BTreeMap<String, Users>,
}

impl<'a> DenyChecker<'a> {
    pub(crate) async fn new(api: &'a Api, catalog: &'a Catalog<'a>) -> Result<Self, Error> {
        let mut wildcards = Vec::new();
        for role in catalog.roles() {
            let patterns: Vec<_> =
                role.permissions.iter().filter(|item| item.is_wildcard()).cloned().collect();
            if patterns.is_empty() {
                continue;
            }
            let query = [("scope", "global".to_owned()), ("role", role.slug.clone())];
            for grant in
                api.all::<Grant>("/grants", &query, ROWS_MAX).await?.iter().filter(|grant| grant.active)
            {
                wildcards.push(Wildcards { patterns: patterns.clone(), subject: Entry::of(grant).subject });
            }
        }
        Ok(Self { api, catalog, wildcards, members: BTreeMap::new() })
    }

    /// Returns what to say of a deny to the subject `name`. `beside` has the entries of its object after the plan.
    pub(crate) async fn check(
        &mut self,
        deny: &Entry,
        name: &str,
        beside: &[Entry],
    ) -> Result<Vec<String>, Error> {
        let Content::Keys(keys) = &deny.content else { return Ok(Vec::new()) };
        // The server refuses a deny to a built-in group, and says why.
        if name.starts_with("group:@") {
            return Ok(Vec::new());
        }
        let is_matching =
            |one: &&Wildcards| keys.iter().any(|key| one.patterns.iter().any(|item| item.matches(key)));
        let holders: Vec<_> =
            self.wildcards.iter().filter(is_matching).map(|one| one.subject.clone()).collect();
        for subject in holders.iter().chain([&deny.subject]) {
            self.read_members(subject).await?;
        }
        let alone = Users::from([(deny.subject.clone(), name.to_owned())]);
        let users = self.members.get(&deny.subject).unwrap_or(&alone);
        let has_wildcard = |user: &String| {
            let is_in =
                |group: &String| self.members.get(group).is_some_and(|members| members.contains_key(user));
            holders.iter().any(|holder| holder == user || is_in(holder))
        };
        let has_own_allow = |user: &String| {
            let own: Vec<_> = beside.iter().filter(|entry| entry.subject == *user).collect();
            keys.iter().any(|key| self.beats(&own, deny, key))
        };
        let mut messages = Vec::new();
        let mut add = |is_unaffected: &dyn Fn(&String) -> bool, cause: &str| {
            let mut names: Vec<_> =
                users.iter().filter(|(user, _)| is_unaffected(user)).map(|user| user.1).collect();
            names.sort();
            if !names.is_empty() {
                messages.push(format!("the deny to {name} does not stop {}: {cause}", some_of(&names)));
            }
        };
        add(&has_wildcard, "a platform-wide wildcard beats every deny");
        add(
            &|user| !has_wildcard(user) && has_own_allow(user),
            "a user's own allow beats the deny of their group",
        );
        if users.len() >= MEMBERS_MAX {
            messages.push(format!("the deny to {name} was checked for its first {MEMBERS_MAX} members only"));
        }
        Ok(messages)
    }

    /// Whether a user's own entries allow a key somewhere in the reach of a deny.
    fn beats(&self, own: &[&Entry], deny: &Entry, key: &PermissionKey) -> bool {
        let places = [(0, true), (1, true), (1, false), (2, true), (2, false)];
        places.into_iter().any(|(distance, is_container)| {
            let applies = |entry: &Entry| {
                entry.reach.reaches(distance, is_container) && self.catalog.content_gives(&entry.content, key)
            };
            let has = |effect| own.iter().any(|entry| entry.effect == effect && applies(entry));
            applies(deny) && has(Effect::Allow) && !has(Effect::Deny)
        })
    }

    async fn read_members(&mut self, subject: &str) -> Result<(), Error> {
        let Some(id) = subject.strip_prefix("group:").filter(|_| !self.members.contains_key(subject)) else {
            return Ok(());
        };
        let path = format!("/groups/{id}/members");
        let mut members = Users::new();
        for user in self.api.list::<UserRef>(&path, &[], MEMBERS_MAX).await?.rows {
            members.insert(format!("user:{}", user.id), format!("user:{}", name_of(&user)));
        }
        self.members.insert(subject.to_owned(), members);
        Ok(())
    }
}
