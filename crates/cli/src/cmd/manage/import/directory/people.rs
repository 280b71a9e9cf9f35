//! Decides for each person of a file which user they are, and what that user is to be.

use super::{
    known_users::{KnownUser, KnownUsers, UserIndex},
    renames::{Renames, gets_new_username, has_interim_name},
};
use crate::{
    app::App,
    client::ApiResponse,
    cmd::manage::import::{
        ImportContext, ImportKind, ReportedLine,
        file::Line,
        is_fatal,
        leavers::Leavers,
        origin::comparable_id,
        report::LineResult,
        users::{self, Change},
    },
    exit::{Failure, Outcome},
};
use charter_api_types::{ImportListingName, UserStatus};
use charter_events::{DisplayName, ExternalId, InvalidName, Slug};
use charter_people_lists::{Entry, Person, Status};
use std::collections::{HashMap, HashSet};

const NO_NAME: &str =
    "no username can be derived from this line: it needs a username, a login name or an address";

/// Marks a person as invalid who has no name, an invalid value, or the name or id of an earlier person.
pub(super) fn checked(entries: impl Iterator<Item = Line<Entry>>) -> Vec<Line<Entry>> {
    let mut line_of_name = HashMap::new();
    let mut line_of_id = HashMap::new();
    let mut check = |person: &Person, number: u64| {
        if let Some(id) = &person.external_id
            && let Some(earlier) = line_of_id.insert(comparable_id(id), number)
        {
            return Err(format!("the id `{id}` is already in line {earlier}"));
        }
        require_valid_values(person).map_err(|invalid| invalid.to_string())?;
        let Some(unique_name) = person.unique_name() else {
            return person.external_id.as_ref().map(drop).ok_or_else(|| NO_NAME.to_owned());
        };
        let username = person.usernames().into_iter().next().ok_or(NO_NAME)?;
        // Two names of accounts may give the same username.
        let name = if person.account_name.is_some() { username.to_string() } else { unique_name };
        match line_of_name.insert(name.clone(), number) {
            Some(earlier) => Err(format!("`{name}` is already in line {earlier}")),
            None => Ok(()),
        }
    };
    let checked = entries.map(|line| {
        let number = line.number;
        line.and_then(|entry| match &entry {
            Entry::Person(person) => check(person, number).map(|()| entry),
            _ => Ok(entry),
        })
    });
    checked.collect()
}

fn require_valid_values(person: &Person) -> Result<(), InvalidName> {
    person.display_name.as_deref().map(str::parse::<DisplayName>).transpose()?;
    person.external_id.as_deref().map(str::parse::<ExternalId>).transpose().map(drop)
}

/// Returns the users whose accounts have ended, whatever else their entries say.
pub(super) fn leavers(app: &App, people: impl Iterator<Item = Person>, known: &KnownUsers) -> Leavers {
    let mut leavers = Leavers::default();
    for person in people {
        let is_leaver = is_suspended(&person);
        let username = match known.find(&person) {
            Ok(Some(index)) => known.get(index).map(|user| user.username.clone()),
            // The list lacks the users of an integration, and all users if the caller may not read it.
            Ok(None) if person.is_named_as_in_charter => person.usernames().into_iter().next(),
            Err(failure) if is_leaver => {
                app.out
                    .warn(&format!("A user whose account has ended is not suspended: {}.", failure.message));
                None
            }
            _ => None,
        };
        if let Some(username) = username {
            leavers.note(username, is_leaver);
        }
    }
    leavers
}

fn is_suspended(person: &Person) -> bool {
    person.status.has_ended() && person.status != Status::Deleted
}

fn user_line(person: &Person, username: Slug) -> Result<users::Line, InvalidName> {
    let active = (person.status == Status::Active).then_some(UserStatus::Active);
    Ok(users::Line {
        username,
        kind: person.kind,
        display_name: person.display_name.as_deref().map(str::parse).transpose()?,
        email: person.email.clone(),
        login_name: person.login_name.clone(),
        external_id: person.external_id.as_deref().map(str::parse).transpose()?,
        status: is_suspended(person).then_some(UserStatus::Suspended).or(active),
    })
}

impl ReportedLine for Entry {
    const WHAT: &str = "users";

    fn name(&self) -> String {
        match self {
            Self::Person(person) => {
                let username = person.usernames().first().map(Slug::to_string);
                username.or_else(|| person.external_id.clone()).unwrap_or_default()
            }
            Self::Group(name) | Self::Other(name) => name.clone(),
        }
    }
}

pub(super) struct People {
    pub(super) known: KnownUsers,
    pub(super) renames: Renames,
    /// The users of the lines so far.
    pub(super) imported: Vec<UserIndex>,
}

impl ImportKind for People {
    type Line = Entry;

    async fn import_line(&mut self, context: &ImportContext, entry: &Entry) -> Outcome<LineResult> {
        let Entry::Person(person) = entry else { return Ok(LineResult::skipped("not a user".to_owned())) };
        if person.status == Status::Deleted {
            return Ok(LineResult::unchanged().with(Some("deleted users are not imported".to_owned())));
        }
        let unsuspended = |failure: Failure| match is_suspended(person) {
            true => {
                Failure { message: format!("no user is suspended, because {}", failure.message), ..failure }
            }
            false => failure,
        };
        match self.known.find(person).map_err(unsuspended)? {
            Some(index) => {
                self.imported.push(index);
                self.import_known(context, person, index).await
            }
            None if person.has_unique_name() => self.import_new(context, person).await,
            None => Ok(LineResult::skipped("no account name, and no user has this id".to_owned())),
        }
    }
}

/// Returns the existing users whom a file lists. An entry that may be another person lists none, and neither does the
/// entry of a deleted account.
pub(super) fn listed_by(lines: &[Line<Entry>], known: &KnownUsers) -> HashSet<ImportListingName> {
    let find = |line: &Line<Entry>| match &line.read {
        Ok(Entry::Person(person)) if person.status != Status::Deleted => known.find(person).ok()?,
        _ => None,
    };
    names_of(lines.iter().filter_map(find), known)
}

fn names_of(users: impl Iterator<Item = UserIndex>, known: &KnownUsers) -> HashSet<ImportListingName> {
    let users = users.filter_map(|index| known.get(index));
    users.map(|user| ImportListingName { user: user.username.to_string(), group: None }).collect()
}

impl People {
    /// Returns the users of the imported lines, by the names that they have now.
    pub(super) fn listed(&self) -> HashSet<ImportListingName> {
        names_of(self.imported.iter().copied(), &self.known)
    }

    async fn import_new(&mut self, context: &ImportContext, person: &Person) -> Outcome<LineResult> {
        let username = self
            .free_username(person)
            .ok_or_else(|| Failure::usage("another user has this username: add a column `username`"))?;
        let line = user_line(person, username)?;
        let change = self.change(context, &line);
        // The list lacks the users of an integration, and all users if the caller may not read it.
        if person.is_named_as_in_charter
            && !self.renames.is_freed(line.username.as_str())
            && let Some(current) = users::find(context, &line.username).await?
        {
            KnownUser::of(current.parse()?)?.require_may_be(person)?;
            return change.update(&current).await;
        }
        let result = change.create().await?.with(other_username(person, &line.username));
        let index = self.known.add(KnownUser {
            username: line.username,
            status: line.status.unwrap_or(UserStatus::Active),
            email: line.email,
            login_name: line.login_name,
            external_id: person.external_id.clone(),
            identity: None,
        });
        self.imported.push(index);
        let reason = ending(person.status).map(|ending| format!("suspended, because the account {ending}"));
        Ok(result.with(reason))
    }

    async fn import_known(
        &mut self,
        context: &ImportContext,
        person: &Person,
        index: UserIndex,
    ) -> Outcome<LineResult> {
        let way = self.renames.make_way(context, &mut self.known, person, index).await;
        // Without the way, the server refuses the name. The line is still sent, because it may suspend the user.
        let (stepped_aside, obstacle) = match way {
            Ok(stepped_aside) => (stepped_aside, None),
            Err(failure) if is_fatal(&failure) => return Err(failure),
            Err(failure) => (Vec::new(), Some(failure.message)),
        };
        let failure = match self.update(context, person, index).await {
            Ok(result) => return Ok(result),
            Err(failure) if is_fatal(&failure) => return Err(failure),
            Err(failure) => failure,
        };
        self.renames.take_back(context, &mut self.known, stepped_aside).await?;
        let user = self.known.get(index).filter(|user| has_interim_name(user));
        let interim =
            user.map(|user| format!("until the line is imported, the username is `{}`", user.username));
        let messages: Vec<String> =
            [Some(failure.message.clone()), obstacle, interim].into_iter().flatten().collect();
        Err(Failure { message: messages.join("; "), ..failure })
    }

    async fn update(
        &mut self,
        context: &ImportContext,
        person: &Person,
        index: UserIndex,
    ) -> Outcome<LineResult> {
        let (user, current) = self.current(context, index).await?;
        let is_found_by_id = self.known.with_id_of(person) == Some(index);
        let username = match is_found_by_id && gets_new_username(&user, person) {
            // If no new name is free, the server refuses the best name, and says why.
            true => self.free_username(person).or_else(|| person.usernames().into_iter().next()),
            false => None,
        };
        let mut line = user_line(person, username.unwrap_or_else(|| user.username.clone()))?;
        // A user keeps the spelling of their id, and the id beside an identity that has found them.
        line.external_id = line.external_id.filter(|_| user.external_id.is_none());
        let result = self.change(context, &line).update(&current).await?;

        let is_renamed = line.username != user.username && !has_interim_name(&user);
        let earlier_name = is_renamed.then(|| format!("so far `{}`", user.username));
        let status = match user.status {
            UserStatus::Suspended if person.status == Status::Unstated && !person.is_named_as_in_charter => {
                Some("stays suspended".to_owned())
            }
            UserStatus::Active | UserStatus::Invited if person.status != Status::Disabled => {
                ending(person.status).map(|ending| format!("the account {ending}"))
            }
            _ => None,
        };
        let result = result.with(other_username(person, &line.username)).with(earlier_name).with(status);
        if context.update {
            let changed = KnownUser {
                username: line.username,
                email: line.email.or(user.email),
                login_name: line.login_name.or(user.login_name),
                external_id: user.external_id.or_else(|| person.external_id.clone()),
                ..user
            };
            self.renames.record(context, &mut self.known, index, changed);
        }
        Ok(result)
    }

    /// Returns what is known of a user, and what the server has now.
    async fn current(&self, context: &ImportContext, index: UserIndex) -> Outcome<(KnownUser, ApiResponse)> {
        let gone =
            || Failure::usage("an earlier line, or a change during the import, has affected this user");
        let user = self.known.get(index).ok_or_else(gone)?;
        let current = users::find(context, self.renames.username_at_server(index, user)).await?;
        Ok((user.clone(), current.ok_or_else(gone)?))
    }

    fn change<'a>(&self, context: &'a ImportContext, line: &'a users::Line) -> Change<'a> {
        let names = [Some(line.username.as_str()), line.login_name.as_deref()];
        Change {
            context,
            line,
            takes_freed_name: names.into_iter().flatten().any(|name| self.renames.is_freed(name)),
        }
    }

    /// Returns the first username that suits the person and that no user has.
    fn free_username(&self, person: &Person) -> Option<Slug> {
        person.usernames().into_iter().find(|name| self.known.with_username(name).is_none())
    }
}

/// Says which username a person has, if the report shows another name for their line.
fn other_username(person: &Person, username: &Slug) -> Option<String> {
    (person.usernames().first() != Some(username)).then(|| format!("as `{username}`"))
}

const fn ending(status: Status) -> Option<&'static str> {
    match status {
        Status::Disabled => Some("is disabled"),
        Status::Locked => Some("is locked"),
        Status::Expired => Some("has expired"),
        Status::Unstated | Status::Active | Status::Deleted => None,
    }
}
