//! Random commands on accounts, groups, roles, objects, grants, ceilings, escalations, requests and reviews. They
//! mostly name what their sender owns, so that many are accepted.

use super::world::World;
use charter_commands::{access_reviews::ReviewTerms, offboarding::AccountEnd, *};
use charter_events::{
    AccessRequestId, AccessReviewId, Affects, CeilingId, ChildTypes, Content, Effect, EscalationRules,
    GroupId, Hash, ObjectId, RoleId, RoleScope, Scope, SlugInHome, Subject, Timestamp, UserId,
};
use charter_testkit::{history::parsed, ids};
use uuid::Uuid;

const OBJECT_KEYS: [&str; 4] =
    ["core.grant.manage", "minecraft.server.manage", "minecraft.server.read", "minecraft.server.restart"];
const REASON: &str = "for the search";

pub(super) fn allow(subject: Subject, keys: &[&str], scope: Scope) -> IssueGrant {
    IssueGrant {
        subject,
        content: Content::Keys(keys.iter().map(|key| parsed(key)).collect()),
        scope,
        effect: Effect::Allow,
        not_before: None,
        expires_at: None,
        affects: Affects::All,
        child_types: ChildTypes::All,
    }
}

impl World {
    pub(super) fn any_command(&mut self, sender: UserId) -> Command {
        match self.rng.below(20) {
            0..5 => self.any_grant(sender).into(),
            5..9 => self.object_command(sender),
            9..12 => self.group_or_role_command(),
            12..15 => self.account_command(sender),
            15..18 => self.escalation_command(sender),
            18 => self.oversight_command(sender),
            _ => CommandBatch::of([self.any_grant(sender).into(), self.revocation(sender)]).into(),
        }
    }

    pub(super) fn any_user(&mut self) -> UserId {
        *self.rng.pick(&self.users)
    }

    pub(super) fn any_user_or_staff(&mut self) -> UserId {
        let staff = [self.administrator.id, self.directory.id, self.help_desk.id, self.manager.id];
        if self.rng.percent(25) { *self.rng.pick(&staff) } else { self.any_user() }
    }

    pub(super) fn any_group(&mut self) -> GroupId {
        let groups: Vec<_> = self.rules.model.groups.iter().map(|it| it.id).collect();
        self.rng.any(&groups).unwrap_or(GroupId::UNKNOWN)
    }

    fn any_role(&mut self) -> RoleId {
        self.rng.pick(&self.rules.model.roles).id
    }

    fn any_object(&mut self, sender: UserId) -> ObjectId {
        let owned = self.rng.any(&self.rules.objects_of(sender)).filter(|_| self.rng.percent(85));
        let objects = &self.rules.model.objects;
        owned.or_else(|| objects.get(self.rng.below(objects.len())).map(|it| it.id)).unwrap_or(self.home)
    }

    fn any_scope(&mut self, sender: UserId) -> Scope {
        if self.rng.percent(8) { Scope::Global } else { Scope::Object(self.any_object(sender)) }
    }

    pub(super) fn any_subject(&mut self) -> Subject {
        if self.rng.percent(50) {
            Subject::Group(self.any_group())
        } else {
            Subject::User(self.any_user_or_staff())
        }
    }

    pub(super) fn later_time(&mut self) -> Timestamp {
        self.rules.now.plus_seconds(self.rng.between(600, 20_000) as u32)
    }

    pub(super) fn any_grant(&mut self, sender: UserId) -> IssueGrant {
        let key = *self.rng.pick(&OBJECT_KEYS);
        let mut grant = allow(self.any_subject(), &[key], self.any_scope(sender));
        match self.rng.below(3) {
            0 => grant.effect = Effect::Deny,
            1 => grant.content = Content::Role(self.any_role()),
            _ => {}
        }
        match self.rng.below(8) {
            0 => grant.not_before = Some(self.later_time()),
            1 | 2 => grant.expires_at = Some(self.later_time()),
            3 => grant.affects = Affects::ChildrenOnly,
            _ => {}
        }
        grant
    }

    fn revocation(&mut self, sender: UserId) -> Command {
        let scope = Scope::Object(self.any_object(sender));
        let grants: Vec<_> =
            self.rules.model.grants.iter().filter(|it| it.scope == scope).map(|it| it.id).collect();
        RevokeGrant { grant: self.rng.any(&grants).unwrap_or(ids::grant("none")) }.into()
    }

    fn object_command(&mut self, sender: UserId) -> Command {
        let object = self.any_object(sender);
        let own = self.any_object(sender);
        let parent = *self.rng.pick(&[None, Some(self.home), Some(own)]);
        let name = self.new_name();
        match self.rng.below(10) {
            0..4 => {
                let object_type = parsed(self.rng.pick::<&str>(&["folder", "rack", "server", "server"]));
                CreateObject { object_type, external_id: None, name: ids::shown(&name), parent }.into()
            }
            4 => MoveObject { object, parent }.into(),
            5 => TransferObject { object, owner: self.any_user_or_staff() }.into(),
            6 => SetInheritance { object, inherits: self.rng.percent(30) }.into(),
            7 => RenameObject { object, name: None, external_id: Some(Some(parsed(&name))) }.into(),
            8 => DeleteObject { object }.into(),
            _ => self.revocation(sender),
        }
    }

    pub(super) fn new_group(&mut self, is_in_home: bool) -> CreateGroup {
        let name = self.new_name();
        let in_home = SlugInHome { home: self.home, local: &name }.to_slug().unwrap();
        CreateGroup { slug: if is_in_home { in_home } else { parsed(&name) }, name: ids::shown(&name) }
    }

    pub(super) fn new_role(&mut self) -> CreateRole {
        let name = self.new_name();
        let permissions = vec![parsed(self.rng.pick::<&str>(&OBJECT_KEYS)), parsed("minecraft.*")];
        CreateRole { slug: parsed(&name), name: ids::shown(&name), scope: RoleScope::Both, permissions }
    }

    fn group_or_role_command(&mut self) -> Command {
        let group = self.any_group();
        let role = self.any_role();
        let name = self.new_name();
        let items = vec![parsed(self.rng.pick::<&str>(&OBJECT_KEYS))];
        match self.rng.below(20) {
            choice @ (0 | 1) => self.new_group(choice == 0).into(),
            2 => RenameGroup { group, name: ids::shown(&name) }.into(),
            3 => SetGroupExternalId { group, external_id: Some(parsed(&name)) }.into(),
            4 => ChangeGroupSlug { group, slug: parsed(&name), name: None }.into(),
            5 => DeleteGroup { group }.into(),
            6 => self.new_role().into(),
            7 => ChangeRole { role, name: None, add: items, remove: Vec::new() }.into(),
            8 => ChangeRole { role, name: None, add: Vec::new(), remove: items }.into(),
            9 => DeleteRole { role }.into(),
            10..13 => RemoveMember { group, user: self.any_user_or_staff() }.into(),
            _ => AddMember { group, user: self.any_user_or_staff() }.into(),
        }
    }

    pub(super) fn new_token(&mut self, user: UserId) -> IssueToken {
        let name = self.new_name();
        let permissions = self.rng.percent(30).then(|| vec![parsed("minecraft.*")]);
        IssueToken { token: ids::token(&name), user, name: ids::shown(&name), expires_at: None, permissions }
    }

    fn account_command(&mut self, sender: UserId) -> Command {
        let user = if self.rng.percent(25) { sender } else { self.any_user() };
        match self.rng.below(15) {
            0 => SuspendUser { user }.into(),
            1 => ReactivateUser { user }.into(),
            2 => ScheduleDeletion { user, erase_at: self.rules.now.plus_seconds(30 * 86_400) }.into(),
            3 => CancelDeletion { user }.into(),
            4 => {
                let successor = Some(sender);
                OffboardUser { user, successor, account: AccountEnd::Suspend, keeps_issued_tokens: true }
                    .into()
            }
            5 => HandOver { user, profile: None, has_password: true }.into(),
            6 => SendResetLink { user, show_link: true }.into(),
            7 => EndSessions { user }.into(),
            8 => {
                let token = self.api.control.policy().tokens_of(user).next().map(|it| it.id);
                RevokeToken { token: token.unwrap_or(ids::token("none")) }.into()
            }
            9 => {
                let name = parsed(&self.new_name());
                IssueBootstrapToken { name, token_hash: Hash::default(), expires_at: None }.into()
            }
            10..13 => ChangePassword { user, has_password: true }.into(),
            _ => self.new_token(user).into(),
        }
    }

    pub(super) fn any_eligibility(&mut self, sender: UserId) -> GiveEligibility {
        let approvers = self.rng.percent(40).then(|| self.any_group());
        let rules = EscalationRules {
            max_seconds: 7_200,
            reason_pattern: None,
            ticket_required: false,
            approvers,
            approvals: u32::from(approvers.is_some()),
            denials: 1,
            pending_seconds: 7_200,
            activation_seconds: 0,
            cooldown_seconds: 0,
            extensions: 1,
            break_glass: false,
            requires_proof: false,
        };
        GiveEligibility {
            subject: self.any_subject(),
            role: self.any_role(),
            scope: self.any_scope(sender),
            rules,
        }
    }

    fn escalation_command(&mut self, sender: UserId) -> Command {
        let policy = self.api.control.policy();
        let own: Vec<_> = policy.eligibilities_of(sender).collect();
        let unfinished: Vec<_> = policy.unfinished_escalations().map(|it| it.id).collect();
        let reason = REASON.to_owned();
        match (self.rng.below(8), self.rng.any(&own)) {
            (0..3, Some(it)) => {
                let target =
                    EscalationTarget::Role { role: it.role, scope: Some(it.scope), break_glass: false };
                RequestEscalation { target, seconds: 3_600, reason, ticket: None }.into()
            }
            (3, Some(it)) => WithdrawEligibility { eligibility: it.id }.into(),
            (4 | 5, _) => {
                let escalation = self.rng.any(&unfinished).unwrap_or_else(|| Uuid::nil().into());
                let action = *self.rng.pick(&[EscalationAction::Approve, EscalationAction::Revoke]);
                ActOnEscalation { escalation, action, reason, seconds: None }.into()
            }
            _ => self.any_eligibility(sender).into(),
        }
    }

    pub(super) fn any_ceiling(&mut self) -> SetCeiling {
        let group = self.any_group();
        let binds_group = self.rng.percent(60);
        let folders = self.rules.model.containers();
        let folders: Vec<_> = folders.map(|it| it.id).collect();
        SetCeiling {
            scope: Scope::Object(self.rng.any(&folders).unwrap_or(self.home)),
            slug: parsed("ceiling"),
            permissions: self.rng.percent(50).then(|| vec![parsed("minecraft.server.restart")]),
            binds: binds_group.then(|| vec![group]),
            excepts: if binds_group { Vec::new() } else { vec![group] },
        }
    }

    pub(super) fn any_access_request(&mut self) -> OpenAccessRequest {
        let object = self.any_object(UserId::UNKNOWN);
        let object_type = self.api.control.policy().type_of_object(object).cloned();
        OpenAccessRequest {
            object_type: object_type.unwrap_or_else(|| parsed("folder")),
            name: parsed(&object.to_string()),
            object: Some(object),
            content: Content::Keys(vec![parsed(self.rng.pick::<&str>(&OBJECT_KEYS))]),
            seconds: None,
            reason: REASON.to_owned(),
        }
    }

    fn oversight_command(&mut self, sender: UserId) -> Command {
        let policy = self.api.control.policy();
        let requests: Vec<_> = policy.unfinished_access_requests().map(|it| it.id()).collect();
        let request = self.rng.any(&requests).unwrap_or(AccessRequestId::UNKNOWN);
        let review = policy.access_reviews().last().map_or(AccessReviewId::UNKNOWN, |it| it.id());
        let ceiling = self.rules.model.ceilings.first().map_or(CeilingId::UNKNOWN, |it| it.ceiling);
        let reason = REASON.to_owned();
        match self.rng.below(12) {
            0 | 1 => GrantAccessRequest { request, seconds: None, reason }.into(),
            2 => DeclineAccessRequest { request, reason }.into(),
            3 => WithdrawAccessRequest { request }.into(),
            4 => self.any_ceiling().into(),
            5 => RemoveCeiling { ceiling }.into(),
            6 => AnswerAccessReview { review, keep: vec![1], revoke: Vec::new(), note: reason }.into(),
            7 => StartAccessReview {
                name: reason,
                scope: self.any_scope(sender),
                due_at: None,
                only_scope: false,
                only_changed: false,
                revoke_unanswered: false,
                terms: ReviewTerms { reviewers: vec![sender], without_memberships: false, repeats: false },
            }
            .into(),
            _ => self.any_access_request().into(),
        }
    }
}
