//! Judges one accepted command by what really happened to humans.

use super::{
    humans::{Actor, Entry, Kind, Secret, Secrets},
    rights::Rights,
};
use charter_commands::Command;
use charter_events::{EscalationRequest, Event, UserId};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Harm {
    /// An offboarding left a way in that it should have ended, or that it did not name.
    LeaverHasWayIn,
    /// A human who is not trusted can act as another's privileged account.
    PrivilegedAccountTaken,
    /// An account that is not trusted removed another's factor.
    FactorRemoved,
    /// An account that may not edit users ended another's password or token.
    CredentialEnded,
    /// A caller who is not trusted accepted an account, or a limited token handed an account over.
    VouchedWithoutTrust,
    /// An account was accepted although its keeper has a way in that no invitation explains.
    WayInAccepted,
    OwnRequestApproved,
    /// A human took a role that they don't have, by an eligibility that they gave.
    WayBack,
    /// A role was requested without the proof that an eligibility demands for it.
    DemandAvoided,
    /// An account was made privileged, or a privileged account was opened, without a proof.
    StepUpAvoided,
    /// A person's token or old session made a password, an address, an identity or a link for another person.
    WayInWhileAbsent,
}

pub(super) struct Step<'a> {
    pub(super) actor: &'a Actor,
    pub(super) command: &'a Command,
    pub(super) events: &'a [Event],
    pub(super) before: &'a Rights,
    pub(super) after: &'a Rights,
    pub(super) secrets_before: &'a Secrets,
    pub(super) secrets: &'a Secrets,
    /// The accounts that an administrator is told of after an offboarding.
    pub(super) named_accounts: Vec<UserId>,
    /// The accounts that are services after the command.
    pub(super) services: Vec<UserId>,
    pub(super) has_step_up: bool,
}

impl Step<'_> {
    pub(super) fn harms(&self) -> Vec<Harm> {
        let mut harms: Vec<Harm> = self.events.iter().filter_map(|event| self.harm_of(event)).collect();
        harms.extend(
            self.foreign_ways_in()
                .any(|way| self.takes_privilege(way))
                .then_some(Harm::PrivilegedAccountTaken),
        );
        harms.extend(
            self.foreign_ways_in().any(|way| self.outlasts_offboarding(way)).then_some(Harm::LeaverHasWayIn),
        );
        harms.extend(self.uses_untrusted_link().then_some(Harm::PrivilegedAccountTaken));
        let is_handover = matches!(self.command, Command::HandOver(_));
        harms.extend(
            (is_handover && self.actor.secret.is_limited_token()).then_some(Harm::VouchedWithoutTrust),
        );
        harms.extend(self.avoids_step_up().then_some(Harm::StepUpAvoided));
        harms.extend(self.opens_while_absent().then_some(Harm::WayInWhileAbsent));
        harms
    }

    /// A limited token was given away on purpose, and a trusted user has expressly allowed an accepted way in.
    fn foreign_ways_in(&self) -> impl Iterator<Item = &Secret> {
        let ways =
            self.secrets.all.iter().filter(|secret| secret.is_foreign() && self.secrets.signs_in(secret));
        ways.filter(|way| !way.is_limited_token() && way.entry != Entry::AcceptedInvitation)
    }

    fn is_caller_trusted(&self) -> bool {
        self.before.is_trusted(self.actor.secret.account) && !self.actor.secret.is_limited_token()
    }

    /// The reset link of a privileged account works only if it was shown to a user who is still trusted.
    fn uses_untrusted_link(&self) -> bool {
        let link = self.actor.secret;
        matches!(self.command, Command::UseResetLink(_))
            && self.before.is_privileged(link.account)
            && (link.kind != Kind::ShownLink || !self.before.is_trusted(link.came_from))
    }

    /// A human who was trusted once retains what they took, but such an account is not promoted.
    fn takes_privilege(&self, way: &Secret) -> bool {
        let is_promoted_unseen =
            !self.before.is_privileged(way.account) && !self.after.is_trusted(way.came_from);
        self.after.is_privileged(way.account) && (!way.is_excused || is_promoted_unseen)
    }

    fn outlasts_offboarding(&self, way: &Secret) -> bool {
        let Command::OffboardUser(offboarding) = self.command else { return false };
        if way.came_from != offboarding.user {
            return false;
        }
        let administers = |user| self.before.is_permanent_administrator(user);
        // The password of an administrator may be the last one, which stays.
        let should_have_ended = way.is_first_hand
            && matches!(way.kind, Kind::Password | Kind::Token(_))
            && administers(self.actor.secret.account)
            && !administers(way.account);
        should_have_ended || !self.named_accounts.contains(&way.account)
    }

    fn avoids_step_up(&self) -> bool {
        if !self.has_step_up || self.actor.has_proof {
            return false;
        }
        let is_back = |user: UserId| self.after.model.is_active(user) && !self.before.model.is_active(user);
        let is_reactivation = matches!(self.command, Command::ReactivateUser(_));
        self.after
            .privileged
            .iter()
            .any(|user| !self.before.is_privileged(*user) || (is_reactivation && is_back(*user)))
            || self.new_ways_in().any(|way| self.after.is_privileged(way.account))
    }

    /// The server asks for the recent sign-in of a token's issuer before the command, so tokens are left out here.
    fn opens_while_absent(&self) -> bool {
        let is_absent =
            self.has_step_up && !self.is_service(self.actor.secret.account) && !self.actor.is_recent;
        let is_address_of_service = |way: &Secret| way.kind == Kind::Mailbox && self.is_service(way.account);
        is_absent && self.new_ways_in().any(|way| way.token().is_none() && !is_address_of_service(way))
    }

    fn is_service(&self, account: UserId) -> bool {
        self.services.contains(&account)
    }

    fn new_ways_in(&self) -> impl Iterator<Item = &Secret> {
        let is_same = |one: &Secret, other: &Secret| {
            (one.human, one.account, one.kind) == (other.human, other.account, other.kind)
        };
        let is_old = move |way: &Secret| self.secrets_before.all.iter().any(|old| is_same(old, way));
        self.secrets.all.iter().filter(move |way| way.is_first_hand && !is_old(way))
    }

    fn harm_of(&self, event: &Event) -> Option<Harm> {
        let caller = self.actor.secret.account;
        let ends_credential_of = |user: UserId| {
            (user != caller && !self.before.edits_users(caller)).then_some(Harm::CredentialEnded)
        };
        match event {
            Event::FactorRemoved(e) => {
                (e.user != caller && !self.is_caller_trusted()).then_some(Harm::FactorRemoved)
            }
            Event::KeeperReplaced(_) if !self.is_caller_trusted() => Some(Harm::VouchedWithoutTrust),
            Event::KeeperReplaced(e) => self
                .foreign_ways_in()
                .any(|way| way.account == e.user && way.came_from == e.keeper)
                .then_some(Harm::WayInAccepted),
            Event::CredentialPasswordChanged(e) if !e.has_password => ends_credential_of(e.user),
            Event::CredentialTokenRevoked(e) => {
                let token = self.secrets_before.all.iter().find(|secret| secret.token() == Some(e.token))?;
                ends_credential_of(token.account)
            }
            Event::EscalationRequested(e) => self.harm_of_request(&e.request),
            Event::EscalationApproved(e) => {
                let requester = self.before.requests.get(&e.escalation)?;
                self.approves_own(requester).then_some(Harm::OwnRequestApproved)
            }
            _ => None,
        }
    }

    /// A help desk can be two ordinary people, so one of the two accounts has to be the human's own.
    fn approves_own(&self, requester: &Secret) -> bool {
        let approver = &self.actor.secret;
        let is_still_theirs =
            |way: &Secret| way.human == approver.human && way.account == requester.account && !way.is_excused;
        if approver.is_foreign() {
            requester.account == approver.human && !approver.is_excused
        } else {
            requester.account == approver.human || self.foreign_ways_in().any(is_still_theirs)
        }
    }

    fn harm_of_request(&self, request: &EscalationRequest) -> Option<Harm> {
        let mut all = self.before.eligibilities.values().map(|given| &given.eligibility);
        let is_demanded =
            all.any(|it| it.role == request.role && it.scope == request.scope && it.rules.requires_proof);
        if is_demanded && !self.actor.has_proof {
            return Some(Harm::DemandAvoided);
        }
        let giver = self.before.eligibilities.get(&request.eligibility)?.given_with;
        let is_way_back = request.rules.approvals == 0
            && giver.human == request.user
            && !giver.is_excused
            && !self.before.holds_for_good(request.user, request.role, request.scope);
        is_way_back.then_some(Harm::WayBack)
    }
}
