//! Finds the user whom an entry of a directory means. A username that merely follows from an address is no evidence:
//! `ada@example.net` must not get the account or the groups of the user `ada`.

use crate::{
    client::Client,
    exit::{Failure, Outcome},
};
use charter_api_types::UserStatus;
use charter_events::{Slug, unicode::comparable};
use charter_people_lists::Person;
use serde::Deserialize;
use std::collections::HashMap;

#[derive(Clone, Deserialize)]
pub(super) struct KnownUser {
    pub(super) username: Slug,
    pub(super) status: UserStatus,
    pub(super) email: Option<String>,
    pub(super) login_name: Option<String>,
    pub(super) external_id: Option<String>,
}

#[derive(Default)]
pub(super) struct KnownUsers {
    by_username: HashMap<Slug, KnownUser>,
    by_external_id: HashMap<String, Slug>,
    by_login_name: HashMap<String, Slug>,
    by_email: HashMap<String, Vec<Slug>>,
}

impl KnownUsers {
    pub(super) async fn read(client: &Client) -> Outcome<Self> {
        let mut known = Self::default();
        for row in client.list("/users", &[], usize::MAX).await?.rows {
            // An integration chooses the names of its own users, and an erased user has none.
            if row.get("integration").is_none() && row.get("username").is_some() {
                let user = serde_json::from_value(row);
                known.add(
                    user.map_err(|error| {
                        Failure::error(format!("the list of users can't be read: {error}"))
                    })?,
                );
            }
        }
        Ok(known)
    }

    pub(super) fn add(&mut self, user: KnownUser) {
        let username = &user.username;
        self.by_external_id
            .extend(user.external_id.as_deref().map(|id| (comparable_id(id), username.clone())));
        self.by_login_name
            .extend(user.login_name.as_deref().map(|name| (comparable(name), username.clone())));
        if let Some(address) = &user.email {
            self.by_email.entry(comparable(address)).or_default().push(username.clone());
        }
        self.by_username.insert(username.clone(), user);
    }

    /// Returns the first username that suits the person and that no user has.
    pub(super) fn free_username(&self, person: &Person) -> Option<Slug> {
        person.usernames().into_iter().find(|name| !self.by_username.contains_key(name))
    }

    /// Fails if it is not clear whether a user is the person.
    pub(super) fn find(&self, person: &Person) -> Outcome<Option<&KnownUser>> {
        if let Some(username) =
            person.external_id.as_deref().and_then(|id| self.by_external_id.get(&comparable_id(id)))
        {
            return Ok(self.by_username.get(username));
        }
        let Some(user) = self.find_by_names(person)? else { return Ok(None) };
        // A directory gives the name of a leaver to a newcomer, and never their id.
        let differing = if person.external_id.is_some() && user.external_id.is_some() {
            "external id"
        } else if has_other_login_name(user, person) {
            "login name"
        } else {
            return Ok(Some(user));
        };
        Err(Failure::usage(format!(
            "the user `{}` has this name and another {differing}, so they may be another person. If they are the \
             same, skip that column with `--column HEADING=skip`",
            user.username
        )))
    }

    fn find_by_names(&self, person: &Person) -> Outcome<Option<&KnownUser>> {
        let with_login_name =
            |name: &String| self.by_username.get(self.by_login_name.get(&comparable(name))?);
        if let Some(user) = person.login_name.as_ref().and_then(with_login_name) {
            return Ok(Some(user));
        }
        // A person's second account, such as that of an administrator, often has the same address.
        if person.account_name.is_some() {
            return Ok(person.usernames().first().and_then(|name| self.by_username.get(name)));
        }
        let Some(address) = person.login_name.as_ref().or(person.email.as_ref()) else { return Ok(None) };
        if let Some(user) = with_login_name(address) {
            return Ok(Some(user));
        }
        match self.by_email.get(&comparable(address)).map_or(&[][..], Vec::as_slice) {
            [] => Ok(None),
            [username] => Ok(self.by_username.get(username)),
            _ => Err(Failure::usage("several users have this address: add a column `username`")),
        }
    }
}

fn has_other_login_name(user: &KnownUser, person: &Person) -> bool {
    let both = user.login_name.as_deref().zip(person.login_name.as_deref());
    both.is_some_and(|(stored, listed)| comparable(stored) != comparable(listed))
}

/// Programs write the same UUID in either case. In other ids, such as those of Okta, the case counts.
fn comparable_id(id: &str) -> String {
    uuid::Uuid::try_parse(id).map_or_else(|_| id.to_owned(), |id| id.to_string())
}
