//! The workload that ages: after `RBAC-W`, items come and go while the live state stays the same.
//!
//! Each new document replaces a document with the same name, folder and grants. Most documents are replaced soon, but
//! the others lie evenly over the whole log. So the survivors are scattered among dead items, as in a real application.

use crate::{
    ADMINISTRATORS, OBJECT_TYPE, ROLES, RbacW, Rng,
    clock::{START, at},
    ids, profile,
    values::parsed,
};
use charter_events::{
    AccessRequestGranted, AccessRequestOpened, Actor, Affects, ChildTypes, Content, CredentialTokenIssued,
    CredentialTokenRevoked, Effect, Eligibility, EligibilityGiven, EndedBy, EscalationActivated,
    EscalationRequest, EscalationRequested, EscalationRevoked, EscalationRules, Event, EventMeta, GrantEnded,
    GrantId, GrantIssued, GrantRevoked, IntegrationCounts, IntegrationCreated, IntegrationResource,
    IntegrationResourceAdded, ObjectCreated, ObjectDeleted, ObjectId, Offset, RoleId, Scope, Subject,
    Timestamp, UserErased, UserId, UserKind, UserRegistered,
};
use uuid::Uuid;

/// This many of the documents are replaced ever more rarely.
const LASTING_DOCUMENTS: usize = 800;
/// The time between rounds, which makes about 15,000 documents a day.
const ROUND_SECONDS: u32 = 6;
/// A mixed log has one item of each other kind in this many rounds.
const ROUNDS_OF_MIX: usize = 100;
const HOUR_SECONDS: u32 = 3_600;
/// The user who escalates, and the folder on which they do so.
const ON_CALL: UserId = RbacW::user_id(ADMINISTRATORS);
const ON_CALL_FOLDER: ObjectId = RbacW::object_id(0);
const REASON: &str = "The nightly export has failed again.";

/// What comes and goes in one round.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Turnover {
    /// A document with its owner's grant and a share, in six events.
    Document,
    Grant,
    Token,
    AccessRequest,
    Escalation,
    /// A user of an application, who is erased.
    User,
}

impl Turnover {
    pub const ALL: [Self; 6] =
        [Self::Document, Self::Grant, Self::Token, Self::AccessRequest, Self::Escalation, Self::User];
}

#[derive(Debug, Clone, Copy)]
struct Document {
    id: ObjectId,
    owner_grant: GrantId,
    share: GrantId,
}

/// A log that is continued round by round.
#[derive(Debug)]
pub struct Aging {
    rbac: RbacW,
    rng: Rng,
    now: Timestamp,
    offset: Offset,
    rounds: usize,
    documents: Vec<Document>,
    /// The events that have not been returned yet.
    events: Vec<(EventMeta, Event)>,
}

impl Aging {
    /// The number of documents that exist beside the objects of `RBAC-W`.
    pub const DOCUMENTS: usize = 1_000;

    pub fn new(rbac: &RbacW) -> Self {
        let mut aging = Self {
            rbac: rbac.clone(),
            rng: Rng::part(rbac.seed(), 50, 0),
            now: at(START),
            offset: Offset::ZERO,
            rounds: 0,
            documents: Vec::new(),
            events: Vec::new(),
        };
        rbac.events().for_each(|(_, event)| aging.record(event));
        aging.create_application();
        aging.record(EligibilityGiven { eligibility: eligibility() });
        for number in 0..Self::DOCUMENTS {
            let document = aging.create_document(number);
            aging.documents.push(document);
        }
        aging
    }

    /// Returns the external id of one of the documents, which is the same at every age.
    pub fn document_name(number: usize) -> String {
        format!("document-{number}")
    }

    /// Returns a mixed log, up to the round that reaches this number of events. Most rounds replace a document.
    pub fn events(mut self, count: u64) -> impl Iterator<Item = (EventMeta, Event)> {
        let rounds = std::iter::from_fn(move || {
            let kind = Turnover::ALL.get(self.rounds % ROUNDS_OF_MIX).copied().unwrap_or(Turnover::Document);
            (self.rounds == 0 || self.offset.get() < count).then(|| self.round(kind))
        });
        rounds.flatten()
    }

    /// Returns the events of the next round. The first round begins with the events that create the live state.
    pub fn round(&mut self, kind: Turnover) -> Vec<(EventMeta, Event)> {
        self.rounds += 1;
        self.now = self.now.plus_seconds(ROUND_SECONDS);
        let user = RbacW::user_id(self.rng.below(self.rbac.user_count()));
        let object = RbacW::object_id(self.rng.below(self.rbac.object_count()));
        match kind {
            Turnover::Document => self.replace_document(),
            Turnover::Grant => {
                let grant = self.grant(user, RbacW::role_id(0), object, None);
                self.record(GrantRevoked { grant });
            }
            Turnover::Token => self.issue_and_revoke_token(user),
            Turnover::AccessRequest => self.request_access(user, object),
            Turnover::Escalation => self.escalate(),
            Turnover::User => self.create_and_erase_user(),
        }
        std::mem::take(&mut self.events)
    }

    fn record(&mut self, event: impl Into<Event>) {
        self.offset = self.offset.plus(1).expect("a workload has fewer events than there are offsets");
        let meta = EventMeta { offset: self.offset, recorded_at: self.now, actor: Actor::System };
        self.events.push((meta, event.into()));
    }

    /// Returns an id as a server generates it, because consecutive numbers would be cheaper to store.
    fn new_id<Id: From<Uuid>>(&mut self) -> Id {
        let millis = self.now.as_micros().unsigned_abs() / 1_000;
        let random: [u8; 10] = std::array::from_fn(|_| self.rng.bits().to_le_bytes()[0]);
        uuid::Builder::from_unix_timestamp_millis(millis, &random).into_uuid().into()
    }

    fn grant(
        &mut self,
        user: UserId,
        role: RoleId,
        object: ObjectId,
        expires_at: Option<Timestamp>,
    ) -> GrantId {
        let grant = self.new_id();
        self.record(GrantIssued {
            grant,
            subject: Subject::User(user),
            content: Content::Role(role),
            scope: Scope::Object(object),
            effect: Effect::Allow,
            not_before: None,
            expires_at,
            affects: Affects::All,
            child_types: ChildTypes::All,
        });
        grant
    }

    fn create_application(&mut self) {
        let integration = application();
        let folder = ids::folder("shop");
        self.record(UserRegistered {
            user: integration,
            kind: UserKind::Service,
            profile: profile(u64::MAX),
        });
        self.record(ObjectCreated {
            object: folder,
            object_type: parsed("folder"),
            external_id: Some(parsed("shop")),
            name: ids::shown("Shop"),
            parent: None,
            owner: None,
            inherits: true,
        });
        let quota = IntegrationCounts { users: 100, groups: 100, roles: 100, objects: 100, grants: 100 };
        self.record(IntegrationCreated {
            integration,
            name: parsed("shop"),
            folder,
            acts_for: Vec::new(),
            quota,
        });
    }

    fn create_document(&mut self, number: usize) -> Document {
        let id = self.new_id();
        let name = Self::document_name(number);
        let owner = RbacW::user_id(number % self.rbac.user_count());
        let reader = RbacW::user_id((number + 1) % self.rbac.user_count());
        self.record(ObjectCreated {
            object: id,
            object_type: parsed(OBJECT_TYPE),
            external_id: Some(parsed(&name)),
            name: ids::shown(&name),
            parent: self.rbac.parent(self.rbac.folder_count() + number).map(RbacW::object_id),
            owner: Some(owner),
            inherits: true,
        });
        let owner_grant = self.grant(owner, ids::role("owner"), id, None);
        let share = self.grant(reader, RbacW::role_id(number % ROLES), id, None);
        Document { id, owner_grant, share }
    }

    fn replace_document(&mut self) {
        // Choose the lasting documents by reservoir sampling, which gives every round the same chance to survive.
        let drawn = self.rng.below(Self::DOCUMENTS + self.rounds);
        let number = if drawn < LASTING_DOCUMENTS {
            drawn
        } else {
            self.rng.between(LASTING_DOCUMENTS, Self::DOCUMENTS - 1)
        };
        let Document { id, owner_grant, share } = self.documents[number];
        self.record(GrantRevoked { grant: share });
        self.record(GrantEnded { grant: owner_grant, by: EndedBy::Object(id) });
        self.record(ObjectDeleted { object: id });
        self.documents[number] = self.create_document(number);
    }

    fn issue_and_revoke_token(&mut self, user: UserId) {
        let token = self.new_id();
        self.record(CredentialTokenIssued {
            token,
            user,
            name: ids::shown("Script"),
            expires_at: None,
            mask: None,
        });
        self.record(CredentialTokenRevoked { token });
    }

    fn request_access(&mut self, user: UserId, object: ObjectId) {
        let request = self.new_id();
        let role = RbacW::role_id(0);
        self.record(AccessRequestOpened {
            request,
            user,
            reference: object.to_string(),
            object: Some(object),
            is_hidden: false,
            content: Content::Role(role),
            seconds: None,
            reason: REASON.to_owned(),
            lapses_at: self.now.plus_seconds(HOUR_SECONDS),
            integration: None,
        });
        let grant = self.grant(user, role, object, None);
        self.record(AccessRequestGranted { request, grant, by: RbacW::user_id(0), reason: String::new() });
        self.record(GrantRevoked { grant });
    }

    fn escalate(&mut self) {
        let escalation = self.new_id();
        let Eligibility { id, role, scope, rules, .. } = eligibility();
        let request = EscalationRequest {
            user: ON_CALL,
            eligibility: id,
            role,
            scope,
            seconds: HOUR_SECONDS,
            requested_seconds: HOUR_SECONDS,
            reason: REASON.to_owned(),
            ticket: None,
            extends: None,
            rules,
        };
        self.record(EscalationRequested { escalation, request });
        let expires_at = self.now.plus_seconds(HOUR_SECONDS);
        let grant = self.grant(ON_CALL, role, ON_CALL_FOLDER, Some(expires_at));
        self.record(EscalationActivated { escalation, grant, expires_at });
        self.record(EscalationRevoked { escalation, by: Some(ON_CALL), reason: String::new() });
        self.record(GrantRevoked { grant });
    }

    fn create_and_erase_user(&mut self) {
        let user = self.new_id();
        let profile = profile((self.rbac.user_count() + self.rounds) as u64);
        self.record(UserRegistered { user, kind: UserKind::Person, profile });
        self.record(IntegrationResourceAdded {
            integration: application(),
            resource: IntegrationResource::User(user),
        });
        self.record(UserErased { user });
    }
}

fn application() -> UserId {
    ids::user("shop")
}

fn eligibility() -> Eligibility {
    Eligibility {
        id: ids::shaped(7, 0).into(),
        subject: Subject::User(ON_CALL),
        role: RbacW::role_id(1),
        scope: Scope::Object(ON_CALL_FOLDER),
        rules: EscalationRules {
            max_seconds: HOUR_SECONDS,
            reason_pattern: None,
            ticket_required: false,
            approvers: None,
            approvals: 0,
            denials: 1,
            pending_seconds: HOUR_SECONDS,
            activation_seconds: 0,
            cooldown_seconds: 0,
            extensions: 0,
            break_glass: false,
            requires_proof: false,
        },
    }
}
