//! Measures `Policy` and the commands: applying events, snapshots, questions, and single commands.

use crate::{
    measure::{self, Spread},
    questions::{Question, Workload},
};
use anyhow::{Context as _, anyhow};
use charter_commands::{
    AddMember, Command, Context, CreateObject, IssueGrant, Limits, RevokeGrant, UpsertCoreCatalog, decide,
};
use charter_events::{
    Affects, ChildTypes, Content, Effect, Event, EventMeta, GrantId, ObjectType, Offset, PermissionKey,
    Scope, Subject, Timestamp, UserId,
};
use charter_policy::{Caller, Page, Policy};
use charter_testkit::{Rng, workload::RbacW};
use std::{hint::black_box, sync::Arc};
use uuid::Uuid;

/// How many events are decoded, then applied, at a time.
const CHUNK_EVENTS: usize = 50_000;

/// The result of applying a log, and its duration.
pub(crate) struct Replay {
    pub(crate) policy: Policy,
    pub(crate) events: usize,
    pub(crate) decode_nanos: f64,
    pub(crate) apply_nanos: f64,
}

/// Applies the log from its encoded payloads.
pub(crate) fn replay(workload: &Workload) -> anyhow::Result<Replay> {
    let mut done = Replay { policy: Policy::new(), events: 0, decode_nanos: 0.0, apply_nanos: 0.0 };
    let mut events = workload.events();
    loop {
        let chunk: Vec<(EventMeta, &'static str, u16, Vec<u8>)> = events
            .by_ref()
            .take(CHUNK_EVENTS)
            .map(|(meta, event)| Ok((meta, event.type_name(), event.schema(), event.encode()?)))
            .collect::<anyhow::Result<_>>()?;
        if chunk.is_empty() {
            return Ok(done);
        }
        done.events += chunk.len();
        let (decoded, nanos) = measure::once(|| {
            chunk
                .into_iter()
                .map(|(meta, name, schema, payload)| Ok((meta, Event::decode(name, schema, &payload)?)))
                .collect::<anyhow::Result<Vec<_>>>()
        });
        done.decode_nanos += nanos;
        let decoded = decoded?;
        let (applied, nanos) =
            measure::once(|| decoded.iter().try_for_each(|(meta, event)| done.policy.apply(meta, event)));
        done.apply_nanos += nanos;
        applied.context("fold the workload")?;
    }
}

/// Groups questions into batches, each for the user of its first question.
pub(crate) fn batches(questions: &[Question], count: usize) -> Vec<(UserId, Vec<(PermissionKey, Scope)>)> {
    let pairs = |chunk: &[Question]| chunk.iter().map(|q| (q.request.key.clone(), q.request.scope)).collect();
    questions.chunks_exact(count).map(|chunk| (chunk[0].request.user, pairs(chunk))).collect()
}

/// Measurements of the list queries: the nanoseconds and the rows of each result.
pub(crate) struct Lists {
    pub(crate) effective: Vec<(f64, usize)>,
    pub(crate) who_can: Vec<(f64, usize)>,
    pub(crate) allowed_objects: Vec<(f64, usize)>,
    pub(crate) allows_anywhere: Vec<(f64, usize)>,
}

/// Runs the list queries.
pub(crate) fn lists(policy: &Policy, questions: &[Question], now: Timestamp) -> Lists {
    let object_type = charter_testkit::workload::OBJECT_TYPE;
    Lists {
        effective: measure::one_by_one(questions, |q| {
            black_box(policy.effective(q.request.user, q.request.scope, now)).len()
        }),
        who_can: measure::one_by_one(questions, |q| {
            black_box(policy.who_can(&q.request.key, q.request.scope, now, Page::ALL)).users.len()
        }),
        allowed_objects: measure::one_by_one(questions, |q| {
            let answer = policy.allowed_objects(q.request.user, &q.request.key, object_type, now, Page::ALL);
            black_box(answer).objects.len()
        }),
        allows_anywhere: measure::one_by_one(questions, |q| {
            usize::from(black_box(policy.allows_anywhere(q.request.user, &q.request.key, now)))
        }),
    }
}

/// The kinds of commands that are timed.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Kind {
    IssueGrant,
    CreateObject,
    AddMember,
    /// Revokes the grants that [`Self::IssueGrant`] has issued before.
    RevokeGrant,
}

/// A published policy that commands change in four steps: clone, decide, apply, publish.
pub(crate) struct Writer {
    published: Arc<Policy>,
    limits: Limits,
    issued: Vec<GrantId>,
    next_id: u128,
    now: Timestamp,
}

impl Writer {
    /// Starts with a policy and adds the core catalog, because the administrator needs core's keys.
    pub(crate) fn new(policy: &Policy, now: Timestamp) -> anyhow::Result<Self> {
        let published = Arc::new(policy.clone());
        let mut writer =
            Self { published, limits: Limits::default(), issued: Vec::new(), next_id: 1 << 100, now };
        writer.submit(&Caller::System, &Command::from(UpsertCoreCatalog {}))?;
        Ok(writer)
    }

    fn submit(&mut self, caller: &Caller, command: &Command) -> anyhow::Result<()> {
        let mut next_id = self.next_id;
        let mut ids = || {
            next_id += 1;
            Uuid::from_u128(next_id)
        };
        let mut staged = Policy::clone(&self.published);
        let mut context = Context::new(caller, self.now, &mut ids, &self.limits);
        let decided = decide(&staged, command, &mut context);
        let decided =
            decided.map_err(|refusal| anyhow!("refused: {}: {}", refusal.code.as_str(), refusal.detail))?;
        self.next_id = next_id;
        let actor = caller.attribution(&staged);
        for event in &decided.events {
            let offset = Offset::new(staged.version().get() + 1).context("offsets are used up")?;
            staged.apply(&EventMeta { offset, recorded_at: self.now, actor: actor.clone() }, event)?;
            // A new object comes with the grant of its owner, which can't be revoked.
            if let (Command::IssueGrant(_), Event::GrantIssued(issued)) = (command, event) {
                self.issued.push(issued.grant);
            }
        }
        self.published = Arc::new(staged);
        Ok(())
    }

    /// Measures `count` commands of a kind by an administrator, in nanoseconds.
    pub(crate) fn time(&mut self, kind: Kind, workload: &RbacW, count: usize) -> anyhow::Result<Spread> {
        let mut rng = Rng::part(workload.seed(), 77, kind as u64);
        let caller = Caller::of(RbacW::user_id(0));
        let commands = (0..count).map(|_| command(kind, workload, &mut rng, &mut self.issued));
        let commands: Vec<Command> = commands.collect::<anyhow::Result<_>>()?;
        let mut samples = Vec::new();
        for command in &commands {
            let (done, nanos) = measure::once(|| self.submit(&caller, command));
            done?;
            samples.push(nanos);
        }
        Ok(Spread::of(samples))
    }
}

fn command(
    kind: Kind,
    workload: &RbacW,
    rng: &mut Rng,
    issued: &mut Vec<GrantId>,
) -> anyhow::Result<Command> {
    let leaf = rng.between(workload.folder_count(), workload.object_count() - 1);
    Ok(match kind {
        Kind::IssueGrant => Command::from(IssueGrant {
            subject: Subject::User(RbacW::user_id(rng.below(workload.user_count()))),
            content: Content::Role(RbacW::role_id(rng.below(charter_testkit::workload::ROLES))),
            scope: Scope::Object(RbacW::object_id(leaf)),
            effect: Effect::Allow,
            not_before: None,
            // Each grant ends at a different time, so that no two are equal.
            expires_at: Timestamp::from_micros(4_000_000_000_000_000 + i64::from(rng.bits() as u32)),
            affects: Affects::All,
            child_types: ChildTypes::All,
        }),
        Kind::CreateObject => Command::from(CreateObject {
            // The keys of the workload's own type are not registered.
            object_type: ObjectType::folder(),
            external_id: None,
            name: charter_testkit::history::parsed("New"),
            parent: Some(RbacW::object_id(rng.below(workload.folder_count()))),
        }),
        Kind::AddMember => {
            // Usually a group that the user is not in yet. Otherwise there is no event and no error.
            let group = RbacW::group_id(rng.below(workload.group_count()));
            Command::from(AddMember { group, user: RbacW::user_id(rng.below(workload.user_count())) })
        }
        Kind::RevokeGrant => {
            Command::from(RevokeGrant { grant: issued.pop().context("no grant is left to revoke")? })
        }
    })
}
