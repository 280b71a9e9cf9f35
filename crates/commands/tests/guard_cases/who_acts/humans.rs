//! Which human knows or owns what. A human has the id of their own account.

use super::rights::Rights;
use charter_commands::Command;
use charter_events::{Event, ProfileField, TokenId, UserId};
use charter_policy::Caller;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Password,
    Identity,
    Session,
    /// A session that the command line got from a browser, for as long as it has the browser's fresh proof.
    TerminalSession,
    Token(TokenId),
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
}

impl Secret {
    pub(super) const fn own(human: UserId, kind: Kind) -> Self {
        Self { human, account: human, kind, came_from: human, is_first_hand: false, is_excused: false }
    }

    pub(super) fn is_foreign(&self) -> bool {
        self.human != self.account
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
}

impl Actor {
    pub(super) const fn caller(&self, command: &Command) -> Caller {
        let id = self.secret.account;
        match (command, self.secret.kind) {
            (Command::AcceptInvitation(_), _) => Caller::System,
            (_, Kind::Token(token)) => Caller::User { id, ceiling: None, token: Some(token) },
            _ => Caller::User { id, ceiling: None, token: None },
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct Secrets {
    pub(super) all: Vec<Secret>,
    pub(super) has_mail: bool,
}

impl Secrets {
    /// Whether the secret lets its human send commands, once the account is active.
    pub(super) fn signs_in(&self, secret: &Secret) -> bool {
        let is_factor_of_other = |other: &Secret| {
            other.account == secret.account && other.kind == Kind::Factor && other.human != secret.human
        };
        match secret.kind {
            Kind::Password => !self.all.iter().any(is_factor_of_other),
            Kind::Identity | Kind::Session | Kind::TerminalSession | Kind::Token(_) => true,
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
        let actor = |secret: Secret| Actor {
            secret,
            has_proof: matches!(secret.kind, Kind::Password | Kind::Identity | Kind::TerminalSession),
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
            Command::InviteUser(it) => self.learn(actor, it.user, Kind::ShownLink),
            Command::RenewInvitation(it) if it.show_link => self.learn(actor, it.user, Kind::ShownLink),
            Command::SendResetLink(it) if it.show_link => self.learn(actor, it.user, Kind::ShownLink),
            _ => {}
        }
        self.excuse_trusted_humans(after);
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
            Event::CredentialTokenIssued(e) => self.learn(actor, e.user, Kind::Token(e.token)),
            Event::CredentialTokenRevoked(e) => self.all.retain(|secret| secret.kind != Kind::Token(e.token)),
            Event::CredentialSessionsEnded(e) => {
                self.end(e.user, Kind::Session);
                self.end(e.user, Kind::TerminalSession);
                self.end(e.user, Kind::ShownLink);
            }
            Event::FactorAdded(e) => self.learn(actor, e.user, Kind::Factor),
            Event::FactorRemoved(e) => self.end(e.user, Kind::Factor),
            Event::UserInvited(e) => self.learn(actor, e.user, Kind::Mailbox),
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
        let used = actor.secret;
        let is_first_hand = used.account != account;
        let came_from = if is_first_hand { used.account } else { used.came_from };
        let secret = Secret { account, kind, came_from, is_first_hand, ..used };
        if !self.all.contains(&secret) {
            self.all.push(secret);
        }
    }

    fn end(&mut self, account: UserId, kind: Kind) {
        self.all.retain(|secret| secret.account != account || secret.kind != kind);
    }
}
