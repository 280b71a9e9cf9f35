//! Imports the users of a directory's export.

use super::known_users::{KnownUser, KnownUsers};
use crate::{
    cmd::manage::import::{
        ImportContext, ImportKind, ReportedLine,
        file::Line,
        leavers::Leavers,
        report::LineResult,
        users::{self, Users},
    },
    exit::{Failure, Outcome},
};
use charter_api_types::UserStatus;
use charter_events::{InvalidName, Slug, UserKind};
use charter_people_lists::{Entry, Export, Person};
use std::collections::HashMap;

/// Returns the entries of an export. A person without a name, or with the name of an earlier person, is invalid.
pub(super) fn lines(export: &Export) -> Vec<Line<Entry>> {
    let mut first_lines = HashMap::new();
    let mut check = |person: &Person, number: u64| {
        let no_name =
            "no username can be derived from this line: it needs a username, a login name or an address";
        let unique_name = person.unique_name().ok_or(no_name)?;
        let username = person.usernames().into_iter().next().ok_or(no_name)?;
        // Two names of accounts may give the same username.
        let name = if person.account_name.is_some() { username.to_string() } else { unique_name };
        user_line(person, username).map_err(|invalid| invalid.to_string())?;
        match first_lines.insert(name.clone(), number) {
            Some(earlier) => Err(format!("`{name}` is already in line {earlier}")),
            None => Ok(()),
        }
    };
    let checked = export.entries().map(|line| {
        let read = match line.read {
            Ok(Entry::Person(person)) => check(&person, line.number).map(|()| Entry::Person(person)),
            other => other.map_err(|fault| fault.to_string()),
        };
        Line { number: line.number, read }
    });
    checked.collect()
}

/// Returns the known users whom an export marks as disabled, whatever else their entries say.
pub(super) fn leavers(export: &Export, known: &KnownUsers) -> Leavers {
    let mut leavers = Leavers::default();
    for line in export.entries() {
        if let Ok(Entry::Person(person)) = line.read
            && let Ok(Some(user)) = known.find(&person)
        {
            leavers.note(user.username.clone(), person.is_disabled);
        }
    }
    leavers
}

fn user_line(person: &Person, username: Slug) -> Result<users::Line, InvalidName> {
    Ok(users::Line {
        username,
        kind: person.is_service.then_some(UserKind::Service),
        display_name: person.display_name.as_deref().map(str::parse).transpose()?,
        email: person.email.clone(),
        login_name: person.login_name.clone(),
        external_id: person.external_id.as_deref().map(str::parse).transpose()?,
        // The directory does not know why a user was suspended here, so its export reactivates no user.
        status: person.is_disabled.then_some(UserStatus::Suspended),
    })
}

impl ReportedLine for Entry {
    const WHAT: &str = "users";

    fn name(&self) -> String {
        match self {
            Self::Person(person) => person.usernames().first().map(Slug::to_string).unwrap_or_default(),
            Self::Group(name) | Self::Other(name) => name.clone(),
        }
    }
}

pub(super) struct People(pub(super) KnownUsers);

impl ImportKind for People {
    type Line = Entry;

    async fn import_line(&mut self, context: &ImportContext, entry: &Entry) -> Outcome<LineResult> {
        let Entry::Person(person) = entry else { return Ok(LineResult::skipped("not a user".to_owned())) };
        let existing = self.0.find(person)?.cloned();
        let username =
            existing.as_ref().map(|user| user.username.clone()).or_else(|| self.0.free_username(person));
        let username = username
            .ok_or_else(|| Failure::usage("another user has this username: add a column `username`"))?;
        let line =
            user_line(person, username.clone()).map_err(|invalid| Failure::usage(invalid.to_string()))?;
        let result = Users.import_line(context, &line).await?;

        let other_username = (username.as_str() != entry.name()).then(|| format!("as `{username}`"));
        let status = match existing.as_ref().map(|user| user.status) {
            None if person.is_disabled => Some("suspended, because the account is disabled"),
            Some(UserStatus::Suspended) if !person.is_disabled => Some("stays suspended"),
            _ => None,
        };
        if existing.is_none() {
            self.0.add(KnownUser {
                username,
                status: line.status.unwrap_or(UserStatus::Active),
                email: line.email,
                login_name: line.login_name,
                external_id: person.external_id.clone(),
            });
        }
        Ok(result.with(other_username).with(status.map(str::to_owned)))
    }
}
