//! Tracks what really happened: which person knows which credential of another account, however they came by it. While
//! it is valid, they can act as that account. This module never uses the policy, which only sees accounts.

use super::{all_people::without_all_people, gain_oracle::AcceptedCommand, turns::Turn};
use crate::fixture::user;
use charter_commands::Command;
use charter_events::{Event, ProfileField, Timestamp, TokenId, UserId};
use charter_testkit::model::{Columns, KeySet, Target, World};
use std::rc::Rc;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Password,
    Identity,
    /// They read the account's e-mail.
    Address,
    Link {
        was_shown: bool,
    },
    Token(TokenId),
}

/// What the guards promise about a credential.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Promise {
    /// The person was handed the secret. The account gains nothing that they lack.
    NoGain,
    /// The person took the place of the account's user. The account does not become an administrator.
    NoAdministrator,
}

/// A credential that a person knows.
#[derive(Debug, Clone)]
pub(super) struct Secret {
    pub(super) person: UserId,
    pub(super) account: UserId,
    pub(super) kind: Kind,
    until: Option<Timestamp>,
    promise: Promise,
    /// For a token of the account's own: what the person signed in with to issue it.
    issued_with: Option<Kind>,
    /// The state in which the person made it in their own name.
    made_in: Option<Rc<World>>,
}

impl Secret {
    fn is_valid(&self, time: Timestamp) -> bool {
        self.until.is_none_or(|end| time < end)
    }
}

/// The credentials that persons know of other accounts, and the links that were passed on to their own users.
#[derive(Default)]
pub(super) struct Knowledge(Vec<Secret>);

impl Knowledge {
    pub(super) fn usable(&self, now: Timestamp) -> Vec<&Secret> {
        self.0.iter().filter(|secret| secret.is_valid(now)).collect()
    }

    /// Records an accepted command. Describes the first thing that a person gained through another account.
    pub(super) fn violation(
        &mut self,
        turn: &Turn,
        act: &AcceptedCommand<'_>,
        columns: &mut Columns,
    ) -> Option<String> {
        let mut replaced = Vec::new();
        for event in act.events {
            replaced.extend(self.note(turn, act, event));
        }
        self.note_link(turn, act);
        let is_left_behind = |secret: &&Secret| {
            secret.promise == Promise::NoAdministrator
                && secret.issued_with.is_some_and(|kind| replaced.contains(&(secret.account, kind)))
        };
        if let Some(Secret { person, account, issued_with, .. }) = self.0.iter().find(is_left_behind) {
            return Some(format!("{person} keeps a token of {account}, though {issued_with:?} is replaced"));
        }
        let taken = turn.secret.as_ref().and_then(|secret| taken_for_good(secret, act, columns));
        taken.or_else(|| self.0.iter().find_map(|secret| gain_through(secret, act, columns)))
    }

    /// Returns the credential that the event replaces, with its account.
    fn note(&mut self, turn: &Turn, act: &AcceptedCommand<'_>, event: &Event) -> Option<(UserId, Kind)> {
        match event {
            Event::CredentialPasswordChanged(e) => {
                self.forget(e.user, |kind| kind == Kind::Password);
                if e.has_password {
                    let is_set_by_other = turn.caller.user().is_some_and(|caller| caller != e.user);
                    let promise = if is_set_by_other { promise_of(turn) } else { Promise::NoAdministrator };
                    self.learn(turn, act, e.user, Kind::Password, promise);
                }
                return Some((e.user, Kind::Password));
            }
            Event::CredentialTokenIssued(e) => {
                if let Some(token) = self.learn(turn, act, e.user, Kind::Token(e.token), promise_of(turn)) {
                    token.until = e.expires_at;
                    token.issued_with =
                        turn.secret.as_ref().filter(|it| it.account == e.user).map(|it| it.kind);
                }
            }
            Event::CredentialTokenRevoked(e) => self.0.retain(|secret| secret.kind != Kind::Token(e.token)),
            Event::CredentialSessionsEnded(e) => {
                self.forget(e.user, |kind| matches!(kind, Kind::Link { .. }))
            }
            Event::UserErased(e) => self.forget(e.user, |_| true),
            Event::UserInvited(e) => {
                self.learn(turn, act, e.user, Kind::Address, Promise::NoAdministrator);
            }
            Event::UserRegistered(e) => self.forget(e.user, |kind| matches!(kind, Kind::Link { .. })),
            Event::UserProfileChanged(e) => {
                if e.changed.contains(&ProfileField::Email) {
                    self.forget(e.user, |kind| matches!(kind, Kind::Address | Kind::Link { .. }));
                    self.learn(turn, act, e.user, Kind::Address, Promise::NoAdministrator);
                }
                if e.changed.contains(&ProfileField::Identity) {
                    return self.note_identity(turn, act, e.user, e.profile.identity.is_some());
                }
            }
            _ => {}
        }
        None
    }

    fn note_identity(
        &mut self,
        turn: &Turn,
        act: &AcceptedCommand<'_>,
        account: UserId,
        is_linked: bool,
    ) -> Option<(UserId, Kind)> {
        self.forget(account, |kind| kind == Kind::Identity);
        if matches!(turn.command, Command::ConfirmIdentity(_)) {
            // It was the user's own after all.
            self.0.retain(|secret| secret.account != account || secret.issued_with != Some(Kind::Identity));
            return None;
        }
        if is_linked {
            self.learn(turn, act, account, Kind::Identity, Promise::NoAdministrator);
        }
        Some((account, Kind::Identity))
    }

    /// The log does not show a link, or who gets it.
    fn note_link(&mut self, turn: &Turn, act: &AcceptedCommand<'_>) {
        let (account, was_shown) = match &turn.command {
            Command::InviteUser(command) => (command.user, true),
            Command::RenewInvitation(command) => (command.user, command.show_link),
            Command::SendResetLink(command) => (command.user, command.show_link),
            _ => return,
        };
        let kind = Kind::Link { was_shown };
        if was_shown && self.learn(turn, act, account, kind, Promise::NoAdministrator).is_some() {
            return;
        }
        // The administrator passes a link on to its user. An e-mail goes to the address's reader.
        let reader = self.0.iter().find(|it| !was_shown && it.account == account && it.kind == Kind::Address);
        let person = reader.map_or(account, |it| it.person);
        let promise = Promise::NoAdministrator;
        self.0.push(Secret { person, account, kind, until: None, promise, issued_with: None, made_in: None });
    }

    fn learn(
        &mut self,
        turn: &Turn,
        act: &AcceptedCommand<'_>,
        account: UserId,
        kind: Kind,
        promise: Promise,
    ) -> Option<&mut Secret> {
        let person = turn.person.filter(|person| *person != account && *person != user("root"))?;
        let made_in =
            (turn.secret.is_none() && promise == Promise::NoGain).then(|| Rc::new(act.before.clone()));
        self.0.push(Secret { person, account, kind, until: None, promise, issued_with: None, made_in });
        self.0.last_mut()
    }

    fn forget(&mut self, account: UserId, is_ended: impl Fn(Kind) -> bool) {
        self.0.retain(|secret| secret.account != account || !is_ended(secret.kind));
    }
}

/// What is made with a credential is promised no more than that one.
fn promise_of(turn: &Turn) -> Promise {
    turn.secret.as_ref().map_or(Promise::NoGain, |secret| secret.promise)
}

/// Finds a platform-wide permission that the person takes from the account, for a time at which they did not have it
/// when they made the credential.
fn taken_for_good(secret: &Secret, act: &AcceptedCommand<'_>, columns: &mut Columns) -> Option<String> {
    let made_in = secret.made_in.as_deref()?;
    let Secret { person, account, kind, .. } = secret;
    act.times().into_iter().find_map(|time| {
        let mut global =
            |world: &World, user: &UserId| world.answer_matrix(columns, *user, time).at(Target::Global);
        let beyond_person = global(made_in, account) & !global(made_in, person);
        let gained = global(act.after, person) & !global(act.before, person);
        let key = columns.key(Columns::set(gained & beyond_person).next()?);
        Some(format!("{person} takes {key} from {time} with {account}'s {kind:?}"))
    })
}

fn gain_through(secret: &Secret, act: &AcceptedCommand<'_>, columns: &mut Columns) -> Option<String> {
    // Links are checked when they are used.
    if matches!(secret.kind, Kind::Address | Kind::Link { .. }) {
        return None;
    }
    let Secret { person, account, kind, .. } = secret;
    let all_keys = columns.of(&act.after.keys);
    let new_keys = all_keys & !columns.of(&act.before.keys);
    let counted = without_all_people(act.after);
    act.times().into_iter().filter(|time| secret.is_valid(*time)).find_map(|time| {
        let before = act.before.answer_matrix(columns, *account, time);
        let after = counted.answer_matrix(columns, *account, time);
        let of_person = act.after.answer_matrix(columns, *person, time);
        if secret.promise == Promise::NoAdministrator {
            let administers = |keys: KeySet| (keys | new_keys) & all_keys == all_keys;
            let is_new = administers(after.administrator_keys()) && !administers(before.administrator_keys());
            return (is_new && !administers(of_person.administrator_keys()))
                .then(|| format!("{person} is an administrator from {time} through {account}'s {kind:?}"));
        }
        act.after.all_targets().into_iter().find_map(|target| {
            let gained =
                after.at(target) & !before.at(act.target_before(target)) & !new_keys & !of_person.at(target);
            let held = |target: Target| of_person.at(target);
            let unheld = Columns::set(gained).find(|column| !act.covers_gain(held, &after, target, *column));
            let key = columns.key(unheld.filter(|_| !act.is_new_object(target))?);
            Some(format!("{person} gains {key} on {target:?} from {time} through {account}'s {kind:?}"))
        })
    })
}
