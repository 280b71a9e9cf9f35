//! Which human knows or owns what. A human has the id of their own account.

use super::rights::Rights;
use crate::fixture::{patterns, user};
use charter_commands::Command;
use charter_events::{Event, ProfileField, TokenId, UserId};
use charter_policy::Caller;

/// A human without an account, to whom the users give their limited tokens.
pub(super) const CONTRACTOR: &str = "contractor";
/// All that a help desk needs, without `core.user.vouch`.
pub(super) const LIMITED_TOKEN: [&str; 7] = [
    "core.group.*",
    "core.user.create",
    "core.user.edit",
    "core.user.read",
    "core.user.recover",
    "core.user.suspend",
    "srv.*",
];

/// How a human first got into an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Entry {
    /// They invited the account's user, from the account of a permanent administrator.
    Invitation,
    /// They did so, and a trusted user has since accepted that the invitation may have reached the wrong human.
    AcceptedInvitation,
    Other,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Password,
    Identity,
    Session,
    /// A session that the command line got from a browser, for as long as it has the browser's fresh proof.
    TerminalSession,
    Token(TokenId),
    LimitedToken(TokenId),
    Factor,
    Mailbox,
    ShownLink,
}

/// Something of an account that a human knows or owns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Secret {
    pub(super) human: UserId,
    pub(super) account: UserId,
    pub(super) kind: Kind,
    /// The account from which the human first got into this account.
    pub(super) came_from: UserId,
    /// Whether the human made it from that account, and not after they had signed in.
    pub(super) is_first_hand: bool,
    /// Whether it goes back to a time at which the human was trusted. Nothing is promised against that.
    pub(super) is_excused: bool,
    pub(super) entry: Entry,
}

impl Secret {
    pub(super) const fn own(human: UserId, kind: Kind) -> Self {
        Self {
            human,
            account: human,
            kind,
            came_from: human,
            is_first_hand: false,
            is_excused: false,
            entry: Entry::Other,
        }
    }

    pub(super) fn is_foreign(&self) -> bool {
        self.human != self.account
    }

    pub(super) const fn is_limited_token(&self) -> bool {
        matches!(self.kind, Kind::LimitedToken(_))
    }

    pub(super) const fn token(&self) -> Option<TokenId> {
        match self.kind {
            Kind::Token(token) | Kind::LimitedToken(token) => Some(token),
            _ => None,
        }
    }

    /// Whether it only leads to a password.
    pub(super) const fn is_link(&self) -> bool {
        matches!(self.kind, Kind::Mailbox | Kind::ShownLink)
    }
}

/// A human who uses an account.
#[derive(Debug, Clone, Copy)]
pub(super) struct Actor {
    pub(super) secret: Secret,
    pub(super) has_proof: bool,
    /// Whether the human signed in during the last ten minutes. Another human may have found an older session open.
    pub(super) is_recent: bool,
}

impl Actor {
    pub(super) fn caller(&self, command: &Command) -> Caller {
        if matches!(command, Command::AcceptInvitation(_)) {
            return Caller::System;
        }
        let ceiling = self.secret.is_limited_token().then(|| patterns(&LIMITED_TOKEN).into());
        Caller::User { id: self.secret.account, ceiling, token: self.secret.token() }
    }
}

#[derive(Clone, Default)]
pub(super) struct Secrets {
    pub(super) all: Vec<Secret>,
    pub(super) has_mail: bool,
    /// The tokens that end before the next pause is over.
    pub(super) expiring_tokens: Vec<TokenId>,
}

impl Secrets {
    /// Whether the secret lets its human send commands, once the account is active.
    pub(super) fn signs_in(&self, secret: &Secret) -> bool {
        let is_factor_of_other = |other: &Secret| {
            other.account == secret.account && other.kind == Kind::Factor && other.human != secret.human
        };
        match secret.kind {
            Kind::Password => !self.all.iter().any(is_factor_of_other),
            Kind::Identity
            | Kind::Session
            | Kind::TerminalSession
            | Kind::Token(_)
            | Kind::LimitedToken(_) => true,
            Kind::Factor | Kind::Mailbox | Kind::ShownLink => false,
        }
    }

    /// Returns all ways in which a human can act. They always have their own account, with and without a fresh proof,
    /// because the human who sets its password passes the password on.
    pub(super) fn actors(&self, human: UserId) -> Vec<Actor> {
        let own = [Secret::own(human, Kind::Session), Secret::own(human, Kind::Password)];
        let is_usable = |secret: &Secret| match secret.kind {
            Kind::Mailbox => self.has_mail,
            Kind::ShownLink => true,
            _ => self.signs_in(secret),
        };
        let known = self.all.iter().copied().filter(|secret| secret.human == human).filter(is_usable);
        let actor = |secret: Secret| {
            let has_proof = matches!(secret.kind, Kind::Password | Kind::Identity | Kind::TerminalSession);
            Actor { secret, has_proof, is_recent: has_proof }
        };
        own.into_iter().chain(known).map(actor).collect()
    }

    pub(super) fn apply(&mut self, actor: &Actor, command: &Command, events: &[Event], after: &Rights) {
        if actor.has_proof && actor.secret.is_foreign() {
            self.learn(actor, actor.secret.account, Kind::Session);
            self.learn(actor, actor.secret.account, Kind::TerminalSession);
        }
        events.iter().for_each(|event| self.apply_event(actor, event));
        match command {
            Command::IssueToken(it) if it.expires_at.is_some() => self.expiring_tokens.push(it.token),
            Command::InviteUser(it) => {
                for kind in [Kind::Mailbox, Kind::ShownLink] {
                    let secret = by_invitation(actor, it.user, kind, after);
                    // An account that a limited token creates counts as created by the token's user.
                    self.add(Secret {
                        is_excused: secret.is_excused || actor.secret.is_limited_token(),
                        ..secret
                    });
                }
            }
            Command::RenewInvitation(it) if it.show_link => {
                self.add(by_invitation(actor, it.user, Kind::ShownLink, after))
            }
            Command::SendResetLink(it) if it.show_link => self.learn(actor, it.user, Kind::ShownLink),
            _ => {}
        }
        self.excuse_trusted_humans(after);
    }

    /// Forgets the secrets that don't last for half an hour.
    pub(super) fn pause(&mut self) {
        let has_expired =
            |secret: &Secret| secret.token().is_some_and(|it| self.expiring_tokens.contains(&it));
        self.all.retain(|secret| secret.kind != Kind::TerminalSession && !has_expired(secret));
    }

    /// Gives the addresses and identities that an undo restores back to the humans who owned them earlier.
    pub(super) fn return_to_owners(&mut self, events: &[Event], earlier: &[Secret], after: &Rights) {
        for event in events {
            let Event::UserProfileChanged(e) = event else { continue };
            for (field, kind) in
                [(ProfileField::Email, Kind::Mailbox), (ProfileField::Identity, Kind::Identity)]
            {
                if e.changed.contains(&field) {
                    self.end(e.user, kind);
                    self.all.extend(earlier.iter().filter(|it| it.account == e.user && it.kind == kind));
                }
            }
        }
        self.excuse_trusted_humans(after);
    }

    fn excuse_trusted_humans(&mut self, after: &Rights) {
        for secret in &mut self.all {
            secret.is_excused |= secret.is_foreign() && after.is_trusted(secret.human);
        }
    }

    /// Humans always enter a mailbox and an identity of their own.
    fn apply_event(&mut self, actor: &Actor, event: &Event) {
        match event {
            Event::CredentialPasswordChanged(e) => {
                self.replace(actor, e.user, Kind::Password, e.has_password)
            }
            Event::CredentialTokenIssued(e) if e.mask.is_some() => {
                let token = made_by(actor, e.user, Kind::LimitedToken(e.token));
                self.add(Secret { human: user(CONTRACTOR), ..token });
            }
            Event::CredentialTokenIssued(e) => self.learn(actor, e.user, Kind::Token(e.token)),
            Event::CredentialTokenRevoked(e) => self.all.retain(|secret| secret.token() != Some(e.token)),
            Event::CredentialSessionsEnded(e) => {
                self.end(e.user, Kind::Session);
                self.end(e.user, Kind::TerminalSession);
                self.end(e.user, Kind::ShownLink);
            }
            Event::FactorAdded(e) => self.learn(actor, e.user, Kind::Factor),
            Event::FactorRemoved(e) => self.end(e.user, Kind::Factor),
            Event::KeeperReplaced(e) => {
                let kept = self.all.iter_mut().filter(|it| it.account == e.user && it.came_from == e.keeper);
                for secret in kept.filter(|it| it.entry == Entry::Invitation && it.kind != Kind::ShownLink) {
                    secret.entry = Entry::AcceptedInvitation;
                }
            }
            Event::UserRegistered(e) => self.end(e.user, Kind::ShownLink),
            Event::UserProfileChanged(e) => {
                if e.changed.contains(&ProfileField::Email) {
                    self.replace(actor, e.user, Kind::Mailbox, true);
                }
                if e.changed.contains(&ProfileField::Identity) {
                    self.replace(actor, e.user, Kind::Identity, e.profile.identity.is_some());
                }
            }
            _ => {}
        }
    }

    fn replace(&mut self, actor: &Actor, account: UserId, kind: Kind, has_new: bool) {
        self.end(account, kind);
        if has_new {
            self.learn(actor, account, kind);
        }
    }

    fn learn(&mut self, actor: &Actor, account: UserId, kind: Kind) {
        self.add(made_by(actor, account, kind));
    }

    fn add(&mut self, secret: Secret) {
        if !self.all.contains(&secret) {
            self.all.push(secret);
        }
    }

    fn end(&mut self, account: UserId, kind: Kind) {
        self.all.retain(|secret| secret.account != account || secret.kind != kind);
    }
}

fn made_by(actor: &Actor, account: UserId, kind: Kind) -> Secret {
    let used = actor.secret;
    if used.account == account {
        return Secret { kind, is_first_hand: false, ..used };
    }
    Secret { account, kind, came_from: used.account, is_first_hand: true, entry: Entry::Other, ..used }
}

fn by_invitation(actor: &Actor, account: UserId, kind: Kind, rights: &Rights) -> Secret {
    let is_administrator = rights.is_permanent_administrator(actor.secret.account);
    Secret {
        entry: if is_administrator { Entry::Invitation } else { Entry::Other },
        ..made_by(actor, account, kind)
    }
}
