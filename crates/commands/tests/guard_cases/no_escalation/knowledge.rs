//! Tracks what really happened: which person knows which credential of another account, however they came by it. While
//! it is valid, they can act as that account. This module never uses the policy, which only sees accounts.

use super::turns::Turn;
use crate::fixture::user;
use charter_commands::Command;
use charter_events::{Event, ProfileField, Timestamp, TokenId, UserId};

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

/// A credential that a person knows.
#[derive(Debug, Clone)]
pub(super) struct Secret {
    pub(super) person: UserId,
    pub(super) account: UserId,
    pub(super) kind: Kind,
    until: Option<Timestamp>,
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

    /// Records an accepted command.
    pub(super) fn record(&mut self, turn: &Turn, events: &[Event]) {
        events.iter().for_each(|event| self.note(turn, event));
        self.note_link(turn);
    }

    fn note(&mut self, turn: &Turn, event: &Event) {
        match event {
            Event::CredentialPasswordChanged(e) => {
                self.forget(e.user, |kind| kind == Kind::Password);
                if e.has_password {
                    self.learn(turn, e.user, Kind::Password);
                }
            }
            Event::CredentialTokenIssued(e) => {
                if let Some(token) = self.learn(turn, e.user, Kind::Token(e.token)) {
                    token.until = e.expires_at;
                }
            }
            Event::CredentialTokenRevoked(e) => self.0.retain(|secret| secret.kind != Kind::Token(e.token)),
            Event::CredentialSessionsEnded(e) => {
                self.forget(e.user, |kind| matches!(kind, Kind::Link { .. }))
            }
            Event::UserErased(e) => self.forget(e.user, |_| true),
            Event::UserInvited(e) => {
                self.learn(turn, e.user, Kind::Address);
            }
            Event::UserRegistered(e) => self.forget(e.user, |kind| matches!(kind, Kind::Link { .. })),
            Event::UserProfileChanged(e) => {
                if e.changed.contains(&ProfileField::Email) {
                    self.forget(e.user, |kind| matches!(kind, Kind::Address | Kind::Link { .. }));
                    self.learn(turn, e.user, Kind::Address);
                }
                if e.changed.contains(&ProfileField::Identity) {
                    self.forget(e.user, |kind| kind == Kind::Identity);
                    if e.profile.identity.is_some() {
                        self.learn(turn, e.user, Kind::Identity);
                    }
                }
            }
            _ => {}
        }
    }

    /// The log does not show a link, or who gets it.
    fn note_link(&mut self, turn: &Turn) {
        let (account, was_shown) = match &turn.command {
            Command::InviteUser(command) => (command.user, true),
            Command::RenewInvitation(command) => (command.user, command.show_link),
            Command::SendResetLink(command) => (command.user, command.show_link),
            _ => return,
        };
        let kind = Kind::Link { was_shown };
        if was_shown && self.learn(turn, account, kind).is_some() {
            return;
        }
        // The administrator passes a link on to its user. An e-mail goes to the address's reader.
        let reader = self.0.iter().find(|it| !was_shown && it.account == account && it.kind == Kind::Address);
        let person = reader.map_or(account, |it| it.person);
        self.0.push(Secret { person, account, kind, until: None });
    }

    fn learn(&mut self, turn: &Turn, account: UserId, kind: Kind) -> Option<&mut Secret> {
        let person = turn.person.filter(|person| *person != account && *person != user("root"))?;
        self.0.push(Secret { person, account, kind, until: None });
        self.0.last_mut()
    }

    fn forget(&mut self, account: UserId, is_ended: impl Fn(Kind) -> bool) {
        self.0.retain(|secret| secret.account != account || !is_ended(secret.kind));
    }
}
