//! The worlds of the search, and the random commands of their humans.

use super::{
    Run,
    humans::{Actor, CONTRACTOR, Kind, LIMITED_TOKEN, Secret, Secrets},
    rights::Rights,
};
use crate::{
    commands::*,
    escalation::{act, ask, rules},
    factors::{first_factor, remove_all},
    fixture::*,
};
use charter_commands::{offboarding::AccountEnd, *};
use charter_events::{
    Eligibility, EscalationRules, ProfileField, Scope, SealedProfile, Subject, TokenId, UserId, UserKind,
};
use charter_testkit::{Rng, ids, to_group};
use std::collections::BTreeMap;

pub(super) const HUMANS: [&str; 6] = ["root", "a", "b", "c", "d", "x"];
/// `guest` has no account until a human invites them.
pub(super) const ACCOUNTS: [&str; 8] = ["root", "a", "b", "c", "d", "x", "robot", "guest"];
pub(super) const GROUPS: [&str; 3] = ["desk", "ops", "leads"];
const ROLES: [&str; 8] = ["administrator", "most", "desk", "manager", "manager", "fixer", "fixer", "fixer"];

pub(super) fn request(eligibility: &Eligibility) -> RequestEscalation {
    let Eligibility { role, scope, ref rules, .. } = *eligibility;
    let target = EscalationTarget::Role { role, scope: Some(scope), break_glass: rules.break_glass };
    RequestEscalation { target, ..ask(600) }
}

pub(super) fn invitation() -> InviteUser {
    InviteUser { user: user("guest"), kind: UserKind::Person, profile: ids::profile("guest") }
}

pub(super) fn offboarding(user: UserId, successor: UserId) -> OffboardUser {
    OffboardUser {
        user,
        successor: Some(successor),
        account: AccountEnd::Suspend,
        keeps_issued_tokens: false,
    }
}

impl Run {
    /// Worlds differ in their administrators, the permissions of the help desk, the folder's owner, mail and step-up.
    pub(super) fn new(seed: u64) -> Self {
        let mut rng = Rng::part(seed, 61, 0);
        let further =
            ["core.group.*", "core.grant.manage", "core.user.recover", "core.user.suspend", "srv.*"];
        let mut desk = vec!["core.user.create", "core.user.edit", "core.user.read"];
        desk.extend(further.into_iter().filter(|_| rng.percent(50)));
        let owner = *rng.pick(&HUMANS);
        let mut world = World::with(|h| {
            let h = h.role("most", "both", ["core.*"]).role("desk", "both", desk).role(
                "fixer",
                "both",
                ["srv.server.start"],
            );
            let h = h.role("manager", "both", ["core.escalation.configure", "core.grant.manage", "srv.*"]);
            let h = h.group("desk", ["b"]).group("ops", ["c"]).group("leads", ["d"]).service("robot");
            let h = crate::fixture::with_rack_type(h).grant("desk", to_group("desk").role("desk"));
            let container_type = if seed.is_multiple_of(2) { "folder" } else { crate::fixture::RACK };
            h.object("folder", "f", None, Some(owner)).retyped("f", container_type)
        });
        if rng.percent(60) {
            world.given(|h| h.administrator("a"));
        }
        if rng.percent(50) {
            world.given(|h| allow(h, owner, &["core.user.create"]));
        }
        if rng.percent(40) {
            world.limits.proof_demands = ProofDemand::ALL.into();
        }
        // Every second world has the step-up that a server has by default.
        if seed % 4 >= 2 {
            world.limits.proof_demands = [ProofDemand::Administrator].into();
        }
        Self {
            findings: BTreeMap::new(),
            rights: Rights::of(world.log(), world.now),
            secrets: Secrets { all: Vec::new(), has_mail: rng.percent(60), expiring_tokens: Vec::new() },
            story: Vec::new(),
            sent: Vec::new(),
            created_count: 0,
            world,
            rng,
        }
    }

    /// Returns whether the command changed anything.
    pub(super) fn random_turn(&mut self) -> bool {
        if self.rng.percent(3) {
            self.world.wait(1_800);
            self.secrets.pause();
            self.rights.classify_at(self.world.now);
        }
        // Most commands need permissions, so the first administrator and the help desk act more often.
        let human =
            if self.rng.percent(40) { *self.rng.pick(&["root", "b"]) } else { *self.rng.pick(&HUMANS) };
        let actors = self.secrets.actors(user(human));
        let choices = if self.rng.percent(50) { actors.split_at(2).0 } else { &actors };
        let of_contractor = self.rng.any(self.secrets.actors(user(CONTRACTOR)).split_at(2).1);
        let actor = of_contractor.filter(|_| self.rng.percent(20)).unwrap_or_else(|| *self.rng.pick(choices));
        if actor.secret.is_link() {
            return self.use_link(&actor);
        }
        // A sign-in stays recent for longer than its proof stays fresh.
        let is_between = actor.secret.kind == Kind::Session && self.story.len().is_multiple_of(3);
        let actor = Actor { is_recent: actor.is_recent || is_between, ..actor };
        let command = match self.rng.below(5) {
            0 | 1 => self.command_on_account(&actor),
            2 | 3 => self.command_on_access(),
            _ => self.command_on_escalation(),
        };
        self.send(&actor, command)
    }

    pub(super) fn use_link(&mut self, actor: &Actor) -> bool {
        let account = actor.secret.account;
        let was_shown = actor.secret.kind == Kind::ShownLink;
        if was_shown && account == user("guest") && !self.rights.model.is_active(account) {
            return self.send(
                actor,
                AcceptInvitation { user: account, profile: ids::profile("guest"), has_password: true },
            );
        }
        self.send(actor, UseResetLink { user: account, was_shown })
    }

    fn command_on_account(&mut self, actor: &Actor) -> Command {
        let name = *self.rng.pick(&ACCOUNTS);
        let account = user(name);
        let own = actor.secret.account;
        let show_link = !self.secrets.has_mail || self.rng.percent(50);
        // The server lets a user change their own ways in only with their password or after a recent sign-in.
        if account == own && !actor.has_proof {
            return EndSessions { user: own }.into();
        }
        match self.rng.below(25) {
            0 | 1 => reset(name).into(),
            2 if actor.has_proof => ChangePassword { user: own, has_password: true }.into(),
            3 => EditUser { changed: vec![ProfileField::Email], ..edit(name, ids::profile(name)) }.into(),
            4 => self.new_identity(name).into(),
            5 if account != own => SendResetLink { user: account, show_link }.into(),
            6 | 7 => invitation().into(),
            8 => RenewInvitation { user: user("guest"), show_link }.into(),
            9 => self.new_token(own).into(),
            10 => self.new_token(user("robot")).into(),
            11 => RevokeToken { token: self.any_token() }.into(),
            12 => remove_all(name).into(),
            13 => turn_into(name, *self.rng.pick(&[UserKind::Person, UserKind::Service])).into(),
            14 => suspend(name).into(),
            15 => ReactivateUser { user: account }.into(),
            16 => offboarding(account, own).into(),
            17 => hand_over(name).into(),
            18 | 19 => {
                IssueToken { permissions: Some(patterns(&LIMITED_TOKEN)), ..self.new_token(own) }.into()
            }
            20 => self.new_username(account).into(),
            21 => AcceptAccounts { keeper: user(self.rng.pick::<&str>(&HUMANS)), accounts: vec![account] }
                .into(),
            22 => LockOut::Leaver {
                offboarding: offboarding(account, own),
                ends_credentials: self.rng.percent(50),
            }
            .into(),
            _ => self.new_factor().into(),
        }
    }

    fn command_on_access(&mut self) -> Command {
        let name = *self.rng.pick(&ACCOUNTS);
        let group = *self.rng.pick(&GROUPS);
        let role = *self.rng.pick(&ROLES);
        let grant = IssueGrant { subject: self.any_subject(), ..issue_role(name, role, self.any_scope()) };
        match self.rng.below(12) {
            0 | 1 => join(group, name).into(),
            2 => leave(group, name).into(),
            3 => CommandBatch::of([join(group, name).into(), leave(group, name).into()]).into(),
            4 | 5 => RevokeGrant { grant: self.rng.pick(&self.rights.model.grants).id }.into(),
            6 => TransferObject { object: ids::folder("f"), owner: user(name) }.into(),
            7 => add_to_role(
                role,
                &[*self.rng.pick(&[
                    "core.role.edit",
                    "core.user.recover",
                    "core.user.vouch",
                    "srv.server.read",
                ])],
            )
            .into(),
            8 => IssueGrant { expires_at: Some(self.world.now.plus_seconds(3_000)), ..grant }.into(),
            _ => grant.into(),
        }
    }

    fn command_on_escalation(&mut self) -> Command {
        let eligibilities: Vec<_> = self.rights.eligibilities.values().map(|it| &it.eligibility).collect();
        let requests: Vec<_> = self.rights.requests.keys().copied().collect();
        match (self.rng.below(6), self.rng.any(&eligibilities), self.rng.any(&requests)) {
            (0, Some(eligibility), _) => return request(eligibility).into(),
            (1, _, Some(escalation)) => {
                return act(
                    escalation,
                    *self.rng.pick(&[EscalationAction::Approve, EscalationAction::Revoke]),
                )
                .into();
            }
            _ => {}
        }
        let needs_approval = self.rng.percent(40);
        let rules = EscalationRules {
            approvals: u32::from(needs_approval),
            approvers: needs_approval.then(|| ids::group(self.rng.pick::<&str>(&GROUPS))),
            break_glass: !needs_approval && self.rng.percent(30),
            requires_proof: self.rng.percent(30),
            ..rules()
        };
        let role = ids::role(self.rng.pick::<&str>(&ROLES));
        GiveEligibility { subject: self.any_subject(), role, scope: self.any_scope(), rules }.into()
    }

    fn any_subject(&mut self) -> Subject {
        if self.rng.percent(25) {
            Subject::Group(ids::group(self.rng.pick::<&str>(&GROUPS)))
        } else {
            Subject::User(user(self.rng.pick::<&str>(&ACCOUNTS)))
        }
    }

    fn any_scope(&mut self) -> Scope {
        if self.rng.percent(45) { Scope::Global } else { on_folder("f") }
    }

    fn any_token(&mut self) -> TokenId {
        let tokens = self.secrets.all.iter().filter_map(Secret::token);
        self.rng.any(&tokens.collect::<Vec<_>>()).unwrap_or(ids::token("none"))
    }

    pub(super) fn new_token(&mut self, account: UserId) -> IssueToken {
        let number = self.next_number();
        IssueToken {
            token: TokenId::from_u128(number),
            user: account,
            name: ids::shown("Token"),
            expires_at: number.is_multiple_of(3).then(|| self.world.now.plus_seconds(900)),
            permissions: None,
        }
    }

    fn new_username(&mut self, account: UserId) -> EditUser {
        let username = ids::tag(&format!("name {}", self.next_number()));
        let known = self.world.policy.user(account).and_then(|known| known.profile.cloned());
        let profile = known.map(|known| SealedProfile { username, ..known });
        EditUser { user: account, kind: None, profile, changed: vec![ProfileField::Username] }
    }

    pub(super) fn new_identity(&mut self, name: &str) -> EditUser {
        link(name, Some(&self.next_number().to_string()))
    }

    pub(super) fn new_factor(&mut self) -> AddFactor {
        first_factor(self.next_number())
    }

    const fn next_number(&mut self) -> u128 {
        self.created_count += 1;
        self.created_count
    }
}
