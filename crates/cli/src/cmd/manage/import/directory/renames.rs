//! Lets a name pass from one user to another in one import, whatever the order of the lines is.

use super::known_users::{KnownUser, KnownUsers, UserIndex};
use crate::{
    client::route,
    cmd::manage::import::{ImportContext, file::Line, users},
    exit::{Failure, Outcome},
};
use charter_api_types::UserPatch;
use charter_events::{Slug, unicode::comparable};
use charter_people_lists::{Entry, Person};
use std::collections::{HashMap, HashSet};

/// The beginning of the username that a user has while their name passes to another user.
const INTERIM_PREFIX: &str = "being-renamed.";

/// The names that a user gives up.
#[derive(Clone, Copy)]
struct GivenUp {
    username: bool,
    login_name: bool,
}

impl GivenUp {
    fn by(user: &KnownUser, person: &Person) -> Option<Self> {
        let login_names = user.login_name.as_deref().zip(person.login_name.as_deref());
        let login_name = login_names.is_some_and(|(stored, listed)| comparable(stored) != comparable(listed));
        let username = gets_new_username(user, person);
        (username || login_name).then_some(Self { username, login_name })
    }
}

/// Whether a user whom the id identifies is renamed. A username that an administrator has chosen stays, unless the file
/// has the name of the account itself.
pub(super) fn gets_new_username(user: &KnownUser, person: &Person) -> bool {
    if !person.has_unique_name() || person.usernames().contains(&user.username) {
        return false;
    }
    // A list of addresses says nothing against a username that follows from the login name.
    let is_comparable = person.login_name.is_some() || user.login_name.is_none();
    let earlier =
        Person { login_name: user.login_name.clone(), email: user.email.clone(), ..Person::default() };
    let followed_from_address = is_comparable && earlier.usernames().contains(&user.username);
    person.account_name.is_some() || followed_from_address || has_interim_name(user)
}

/// A user who has made way for another user, with the names that they had before.
pub(super) struct SteppedAside {
    index: UserIndex,
    before: KnownUser,
}

#[derive(Default)]
pub(super) struct Renames {
    /// The users whose lines are still to come, and give up a name.
    pending: HashMap<UserIndex, GivenUp>,
    /// In a preview: the names that earlier lines would have freed, in lower case.
    freed: HashSet<String>,
    /// In a preview: the usernames that the server has for the users who would have other usernames by now.
    at_server: HashMap<UserIndex, Slug>,
}

impl Renames {
    /// Finds the users who give up a name, and moves their lines to the front. Those with free new names come first.
    pub(super) fn plan(lines: &mut [Line<Entry>], known: &KnownUsers) -> Self {
        let mut pending = HashMap::new();
        lines.sort_by_cached_key(|line| {
            let Ok(Entry::Person(person)) = &line.read else { return Turn::Last };
            let Some(index) = known.with_id_of(person) else { return Turn::Last };
            let Some(given_up) = known.get(index).and_then(|user| GivenUp::by(user, person)) else {
                return Turn::Last;
            };
            pending.insert(index, given_up);
            if holders(person, index, known).is_empty() { Turn::First } else { Turn::Second }
        });
        Self { pending, ..Self::default() }
    }

    /// Gives interim names to the users who have this person's new names and whose own lines are still to come. Two
    /// users can swap their names only in this way.
    pub(super) async fn make_way(
        &mut self,
        context: &ImportContext,
        known: &mut KnownUsers,
        person: &Person,
        renamed: UserIndex,
    ) -> Outcome<Vec<SteppedAside>> {
        let mut stepped_aside = Vec::new();
        if self.pending.remove(&renamed).is_none() || !context.update {
            return Ok(stepped_aside);
        }
        for index in holders(person, renamed, known) {
            let Some(given_up) = self.pending.get(&index).copied() else { continue };
            let Some(before) = known.get(index).cloned() else { continue };
            let interim = KnownUser {
                username: if given_up.username { interim_name()? } else { before.username.clone() },
                login_name: before.login_name.clone().filter(|_| !given_up.login_name),
                ..before.clone()
            };
            if let Err(failure) = self.set_names(context, known, index, interim).await {
                self.take_back(context, known, stepped_aside).await?;
                return Err(Failure {
                    message: format!("`{}` has this name: {}", before.username, failure.message),
                    ..failure
                });
            }
            stepped_aside.push(SteppedAside { index, before });
        }
        Ok(stepped_aside)
    }

    /// Returns their names to the users who have made way for a line that was then refused.
    pub(super) async fn take_back(
        &mut self,
        context: &ImportContext,
        known: &mut KnownUsers,
        stepped_aside: Vec<SteppedAside>,
    ) -> Outcome<()> {
        for SteppedAside { index, before } in stepped_aside {
            self.set_names(context, known, index, before).await?;
        }
        Ok(())
    }

    async fn set_names(
        &mut self,
        context: &ImportContext,
        known: &mut KnownUsers,
        index: UserIndex,
        user: KnownUser,
    ) -> Outcome<()> {
        if let Some(earlier) = known.get(index).filter(|_| !context.dry_run())
            && let Some(current) = users::find(context, &earlier.username).await?
        {
            let patch = UserPatch {
                username: Some(user.username.clone()),
                login_name: Some(user.login_name.clone()),
                ..UserPatch::default()
            };
            context.client.patch(&route(&["users", earlier.username.as_str()])?, &current, &patch).await?;
        }
        self.record(context, known, index, user);
        Ok(())
    }

    /// Records what a user is after a change, or would be after a previewed change.
    pub(super) fn record(
        &mut self,
        context: &ImportContext,
        known: &mut KnownUsers,
        index: UserIndex,
        user: KnownUser,
    ) {
        if let Some(earlier) = known.get(index).filter(|_| context.dry_run()) {
            if earlier.username != user.username {
                self.freed.insert(earlier.username.to_string());
                self.at_server.entry(index).or_insert_with(|| earlier.username.clone());
            }
            if earlier.login_name != user.login_name {
                self.freed.extend(earlier.login_name.as_deref().map(comparable));
            }
        }
        known.replace(index, user);
    }

    /// Returns the username under which the server has a user.
    pub(super) fn username_at_server<'a>(&'a self, index: UserIndex, user: &'a KnownUser) -> &'a Slug {
        self.at_server.get(&index).unwrap_or(&user.username)
    }

    /// Whether a previewed line has freed this username or login name.
    pub(super) fn is_freed(&self, name: &str) -> bool {
        self.freed.contains(&comparable(name))
    }
}

/// When a line is sent.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    First,
    Second,
    Last,
}

/// Returns the other users who have the person's best username or their login name.
fn holders(person: &Person, own: UserIndex, known: &KnownUsers) -> Vec<UserIndex> {
    let of_username = person.usernames().first().and_then(|name| known.with_username(name));
    let of_login_name = person.login_name.as_deref().and_then(|name| known.with_login_name(name));
    let mut all: Vec<_> =
        of_username.into_iter().chain(of_login_name).filter(|index| *index != own).collect();
    all.dedup();
    all
}

fn interim_name() -> Outcome<Slug> {
    Ok(format!("{INTERIM_PREFIX}{}", uuid::Uuid::now_v7().simple()).parse()?)
}

/// Whether a user still has the name with which they made way.
pub(super) fn has_interim_name(user: &KnownUser) -> bool {
    user.username.as_str().starts_with(INTERIM_PREFIX)
}
