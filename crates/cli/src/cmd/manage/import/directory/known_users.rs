//! Finds the user whom an entry of a file means. A stable id decides, and a name counts only if no id contradicts it.
//! A username that merely follows from an address is no evidence: `ada@example.net` must not get the account or the
//! groups of the user `ada`.

use crate::{
    client::Client,
    cmd::manage::import::{Listed, origin::comparable_id, read_list},
    exit::{Failure, Outcome, ResultExt},
};
use charter_api_types::{Identity, User, UserStatus};
use charter_events::{Slug, suggested_command, unicode::comparable};
use charter_people_lists::Person;
use std::collections::HashMap;

/// A shorter subject, such as a serial number, may equal an id from another system by chance.
const SUBJECT_BYTES_MIN: usize = 16;

#[derive(Clone)]
pub(super) struct KnownUser {
    pub(super) username: Slug,
    pub(super) status: UserStatus,
    pub(super) email: Option<String>,
    pub(super) login_name: Option<String>,
    pub(super) external_id: Option<String>,
    pub(super) identity: Option<Identity>,
}

/// Where a user is in [`KnownUsers`]. It stays the same when the user is renamed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct UserIndex(usize);

#[derive(Default)]
pub(super) struct KnownUsers {
    users: Vec<KnownUser>,
    by_username: HashMap<Slug, UserIndex>,
    /// By their external ids, and by the subjects of their identities. Okta, Google and Keycloak use one id for both.
    by_id: HashMap<String, UserIndex>,
    by_login_name: HashMap<String, UserIndex>,
    by_email: HashMap<String, Vec<UserIndex>>,
    /// Why the caller may not list the users.
    refusal: Option<Failure>,
}

impl KnownUsers {
    pub(super) async fn read(client: &Client) -> Outcome<Self> {
        let rows = match read_list::<User>(client, "/users", &[]).await? {
            Listed::Rows(rows) => rows,
            Listed::Hidden(refusal) => return Ok(Self { refusal: Some(refusal), ..Self::default() }),
        };
        let mut known = Self::default();
        // An integration chooses the names of its own users, and an erased user has no name.
        for user in rows.into_iter().filter(|user| user.integration.is_none() && user.username.is_some()) {
            known.add(KnownUser::of(user)?);
        }
        Ok(known)
    }

    pub(super) fn add(&mut self, user: KnownUser) -> UserIndex {
        let index = UserIndex(self.users.len());
        self.index_names(index, &user);
        self.users.push(user);
        index
    }

    /// Records that a user has changed. Their earlier names are free afterwards.
    pub(super) fn replace(&mut self, index: UserIndex, user: KnownUser) {
        let Some(earlier) = self.users.get(index.0) else { return };
        self.by_username.remove(&earlier.username);
        if let Some(name) = &earlier.login_name {
            self.by_login_name.remove(&comparable(name));
        }
        if let Some(users) =
            earlier.email.as_deref().and_then(|address| self.by_email.get_mut(&comparable(address)))
        {
            users.retain(|other| *other != index);
        }
        self.index_names(index, &user);
        if let Some(stored) = self.users.get_mut(index.0) {
            *stored = user;
        }
    }

    fn index_names(&mut self, index: UserIndex, user: &KnownUser) {
        self.by_username.insert(user.username.clone(), index);
        if let Some(identity) =
            user.identity.as_ref().filter(|it| it.subject.as_str().len() >= SUBJECT_BYTES_MIN)
        {
            self.by_id.entry(comparable_id(identity.subject.as_str())).or_insert(index);
        }
        self.by_id.extend(user.external_id.as_deref().map(|id| (comparable_id(id), index)));
        self.by_login_name.extend(user.login_name.as_deref().map(|name| (comparable(name), index)));
        if let Some(address) = &user.email {
            self.by_email.entry(comparable(address)).or_insert_with(|| Vec::with_capacity(1)).push(index);
        }
    }

    pub(super) fn get(&self, index: UserIndex) -> Option<&KnownUser> {
        self.users.get(index.0)
    }

    pub(super) fn with_username(&self, username: &Slug) -> Option<UserIndex> {
        self.by_username.get(username).copied()
    }

    pub(super) fn with_login_name(&self, name: &str) -> Option<UserIndex> {
        self.by_login_name.get(&comparable(name)).copied()
    }

    pub(super) fn with_id_of(&self, person: &Person) -> Option<UserIndex> {
        self.by_id.get(&comparable_id(person.external_id.as_deref()?)).copied()
    }

    /// Whether the caller may not list the users, so that only the server can find a user by their username.
    pub(super) const fn is_hidden(&self) -> bool {
        self.refusal.is_some()
    }

    /// Fails if it is not clear whether a user is the person.
    pub(super) fn find(&self, person: &Person) -> Outcome<Option<UserIndex>> {
        if let Some(refusal) = self.refusal.as_ref().filter(|_| !person.is_named_as_in_charter) {
            return Err(Failure {
                status: refusal.status,
                ..Failure::new(refusal.exit, refusal.message.clone())
            });
        }
        if let Some(index) = self.with_id_of(person) {
            return Ok(Some(index));
        }
        let index = self.find_by_names(person)?;
        index.and_then(|index| self.get(index)).map_or(Ok(()), |user| user.require_may_be(person))?;
        Ok(index)
    }

    fn find_by_names(&self, person: &Person) -> Outcome<Option<UserIndex>> {
        let login_name = person.login_name.as_deref().filter(|_| !person.is_named_as_in_charter);
        if let Some(index) = login_name.and_then(|name| self.with_login_name(name)) {
            return Ok(Some(index));
        }
        // A person's second account, such as that of an administrator, often has the same address.
        if person.account_name.is_some() {
            return Ok(person.usernames().first().and_then(|name| self.with_username(name)));
        }
        let Some(address) = person.login_name.as_ref().or(person.email.as_ref()) else { return Ok(None) };
        if let Some(index) = self.with_login_name(address) {
            return Ok(Some(index));
        }
        match self.by_email.get(&comparable(address)).map_or(&[][..], Vec::as_slice) {
            [] => Ok(None),
            [index] => Ok(Some(*index)),
            _ => Err(Failure::usage("several users have this address: add a column `username`")),
        }
    }

    /// Returns the username for a plain name in a list of members. The server resolves a name that is not known here.
    pub(super) fn username_for(&self, name: &str) -> Outcome<String> {
        let exact = name.parse().ok().and_then(|username| self.with_username(&username));
        let mut index = exact.or_else(|| self.by_id.get(&comparable_id(name)).copied());
        // `docs:alice` is a user of an application.
        if index.is_none() && !name.contains(':') {
            let written = Some(name.to_owned());
            index = self.find_by_names(&if name.contains('@') {
                Person { email: written, ..Person::default() }
            } else {
                Person { account_name: written, ..Person::default() }
            })?;
        }
        Ok(index
            .and_then(|index| self.get(index))
            .map_or_else(|| name.to_owned(), |user| user.username.to_string()))
    }
}

impl KnownUser {
    pub(super) fn of(user: User) -> Outcome<Self> {
        let User { username, status, email, login_name, external_id, identity, .. } = user;
        let username = username.unwrap_or_default().parse().context("understand a username of the server")?;
        Ok(Self { username, status, email, login_name, external_id, identity })
    }

    /// Fails if more than a name speaks against this user being the person. A directory gives the name of a leaver to a
    /// newcomer, and never their id.
    pub(super) fn require_may_be(&self, person: &Person) -> Outcome<()> {
        let username = &self.username;
        let login_names = self.login_name.as_deref().zip(person.login_name.as_deref());
        let has_other_login_name = !person.is_named_as_in_charter
            && login_names.is_some_and(|(stored, listed)| comparable(stored) != comparable(listed));
        let (difference, option) = match (&person.external_id, &self.external_id) {
            (Some(listed), Some(stored)) if comparable_id(listed) == comparable_id(stored) => return Ok(()),
            (Some(_), Some(_)) => ("another external id", "--external-id ID"),
            (Some(_), None) if self.identity.is_some() => {
                ("a linked identity with another id", "--external-id ID")
            }
            _ if has_other_login_name => ("another login name", "--login-name NAME"),
            _ => return Ok(()),
        };
        Err(Failure::usage(format!(
            "the user `{username}` has this name and {difference}, so they may be another person. If they are the \
             same, run `{command} {option}`",
            command = suggested_command!("charter user edit {}", username)
        )))
    }
}
