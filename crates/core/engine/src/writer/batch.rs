//! A batch of commands for one transaction. They are decided in order, each on the policy that the ones before it
//! result in.
//!
//! Nothing here is visible before it is durable. A refused command leaves no trace, and does not affect the others.

use super::{
    answers::{Accepted, answer},
    cost::Cost,
    obsolete_secrets::obsolete_secrets,
    timed_access::require_timeable,
};
use crate::{
    TRACES,
    command_queue::{Job, Work},
    engine_state::EngineState,
    error::CommandError,
    listener::{AfterCommit, Listener},
    log_follower::record_head_metrics,
    preview::{Preview, PreviewSlot},
    published_policy::State,
    request::{Receipt, Request, RequestMeta},
};
use charter_commands::{Code, Command, CommandEvents, Context, Refusal, decide};
use charter_events::{CommandId, CommandMeta, Event, Hash, Head, Offset, StoredEvent, Timestamp};
use charter_policy::{Caller, Policy, old_logs};
use charter_store::{
    Append, Batch, Chain, ChainError, IdempotencyKey, IdempotencyRecord, READ_EVENTS_MAX, StoreError,
};
use std::{
    collections::VecDeque,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};
use tracing::Span;
use uuid::Uuid;

/// How many events a waiting undo can receive while the head is locked. If more were appended meanwhile, it is refused
/// (`stale`).
const UNDO_EVENTS_BEHIND_MAX: u64 = 20_000;

/// After this many events the batch is committed, even if more commands wait.
const BATCH_EVENTS_MAX: usize = 10_000;
/// The same for changes of secrets. One command may add the keys of 1,000 users, and a store refuses too many.
const BATCH_SECRETS_MAX: usize = charter_store::SECRET_WRITES_MAX / 2;

/// The decisions on the first jobs that wait. The jobs stay in their list until they are answered, so dropping a batch
/// leaves them as they were.
pub(super) struct StagedBatch {
    policy: Policy,
    /// The policy without what is staged.
    policy_before: Arc<Policy>,
    /// The events of `batch`, as they were applied to `policy`.
    applied: Vec<Event>,
    /// Whether `policy` may contain a part of a command that has failed.
    is_policy_spoiled: bool,
    /// The head of the log, without what is staged.
    head_before: Offset,
    chain: Chain,
    now: Timestamp,
    pub(super) batch: Batch,
    /// One result for each job, in their order.
    results: Vec<Result<Accepted, CommandError>>,
    /// What listeners begin once the batch is durable.
    after_commit: Vec<AfterCommit>,
}

impl StagedBatch {
    pub(super) fn new(inner: &EngineState, state: &State) -> Self {
        Self {
            policy: (*state.policy).clone(),
            policy_before: Arc::clone(&state.policy),
            applied: Vec::new(),
            is_policy_spoiled: false,
            head_before: state.head.offset,
            chain: Chain::new(state.head),
            now: inner.now_of(&state.policy),
            batch: Batch::default(),
            results: Vec::new(),
            after_commit: Vec::new(),
        }
    }

    /// Returns the span of the work that is done for all commands together. It is a child of the first command's span,
    /// and follows from the others.
    pub(super) fn append_span(&self, jobs: &VecDeque<Job>) -> Span {
        let mut spans = jobs.iter().take(self.results.len()).map(|job| &job.span);
        let Some(first) = spans.next() else { return Span::none() };
        let events = i64::try_from(self.batch.events.len()).unwrap_or(i64::MAX);
        let span = tracing::info_span!(target: TRACES, parent: first, "append", charter.events = events);
        for other in spans {
            span.follows_from(other);
        }
        span
    }

    pub(super) const fn head(&self) -> Head {
        self.chain.head()
    }

    pub(super) fn events(&self) -> usize {
        self.batch.events.len()
    }

    pub(super) fn writes_nothing(&self) -> bool {
        self.batch.events.is_empty() && self.batch.idempotency_records.is_empty()
    }

    /// Whether a caller will be told that their request succeeded.
    pub(super) fn acknowledges(&self) -> bool {
        self.results.iter().any(Result::is_ok)
    }

    /// The commands so far are answered first, instead of waiting for a costly command behind them.
    fn ends_before(&self, next: &Job) -> bool {
        (next.costly_turn.is_some() && !self.results.is_empty())
            || self.events() >= BATCH_EVENTS_MAX
            || self.batch.secrets.len() >= BATCH_SECRETS_MAX
    }

    /// Decides jobs without asking the store, as if no key had a record. Returns whether the store can confirm all
    /// results by appending the batch. It can't confirm a refusal: that stores no key, and may be of a repetition.
    pub(super) fn decide_in_memory(&mut self, inner: &EngineState, jobs: &VecDeque<Job>) -> bool {
        for job in jobs {
            if self.ends_before(job) {
                break;
            }
            let Work::Command(request) = &job.work else { return false };
            // Leave costly commands and undos to `decide_under_lock`. A conflict would make the writer decide the
            // costly command twice, and an undo has to read the log.
            if job.costly_turn.is_some() || matches!(request.command, Command::Undo(_)) {
                return false;
            }
            match job.span.in_scope(|| self.decide(inner, request, Cost::Low)) {
                Ok(accepted) if self.batch.secrets.is_empty() => self.results.push(Ok(accepted)),
                _ => return false,
            }
        }
        self.events() > 0
    }

    /// Decides jobs while the head is locked. An error is one of the store, and fails the whole transaction.
    pub(super) async fn decide_under_lock(
        &mut self,
        inner: &EngineState,
        append: &mut dyn Append,
        jobs: &mut VecDeque<Job>,
    ) -> Result<(), StoreError> {
        for job in jobs {
            if self.ends_before(job) {
                break;
            }
            let result = self.result_of(inner, append, job).await?;
            self.results.push(result);
            job.permit = None;
            job.costly_turn = None;
            if self.is_policy_spoiled {
                return Err(StoreError::Refused("the commands of a batch can't be applied again".to_owned()));
            }
        }
        Ok(())
    }

    /// Returns what the caller is told once the batch is durable.
    async fn result_of(
        &mut self,
        inner: &EngineState,
        append: &mut dyn Append,
        job: &mut Job,
    ) -> Result<Result<Accepted, CommandError>, StoreError> {
        if let Some(key) = idempotency_key(job.work.caller(), job.work.meta()) {
            let record = match self.batch.idempotency_records.iter().find(|record| record.key == key) {
                Some(record) => Some(record.clone()),
                None => append.idempotency_record(&key).await?,
            };
            if let Some(record) = record {
                return Ok(repeated_receipt(job.work.meta(), &record).map(Accepted::without_details));
            }
        }
        Ok(match &mut job.work {
            Work::Command(request) => {
                self.update_undo(append, request).await?;
                let cost = if job.costly_turn.is_some() { Cost::High } else { Cost::Low };
                cost.run(|| job.span.in_scope(|| self.decide(inner, request, cost)))
            }
            Work::Unchanged(origin) => {
                let receipt = Receipt::without_events(self.chain.head().offset);
                self.record(&origin.caller, &origin.meta, &receipt, false);
                Ok(Accepted::without_details(receipt))
            }
            // This is a retry whose idempotency record is gone: the record expired, or was lost in a database failover.
            Work::Repeated(_) => {
                Err(CommandError::Unavailable { reason: "the first result is gone: try again" })
            }
        })
    }

    /// Passes to an undo what happened while it waited. An undo that has not received everything is refused when it is
    /// decided.
    async fn update_undo(&self, append: &mut dyn Append, request: &mut Request) -> Result<(), StoreError> {
        let Command::Undo(undo) = &mut request.command else { return Ok(()) };
        if self.head_before.get().saturating_sub(undo.last_observed().get()) > UNDO_EVENTS_BEHIND_MAX {
            return Ok(());
        }
        while undo.last_observed() < self.head_before {
            let page = append.read_since(undo.last_observed(), READ_EVENTS_MAX).await?;
            let seen = undo.last_observed();
            if undo.observe_stored(&page).is_err() || undo.last_observed() == seen {
                return Ok(());
            }
        }
        // Show the undo this batch's earlier events too. Decoding can't fail, because this server just encoded them.
        let _ = undo.observe_stored(&self.batch.events);
        Ok(())
    }

    fn decide(
        &mut self,
        inner: &EngineState,
        request: &Request,
        cost: Cost,
    ) -> Result<Accepted, CommandError> {
        let _deciding = tracing::info_span!(target: TRACES, "decide").entered();
        // Catch panics, so that a bug in one command's rules fails only that command and does not stop the writer.
        let decided = catch_unwind(AssertUnwindSafe(|| {
            if request
                .meta
                .credential
                .as_ref()
                .is_some_and(|credential| !credential.is_valid(&self.policy, self.now))
            {
                return Err(credential_ended());
            }
            if request.precondition.as_ref().is_some_and(|seen| !seen.holds(&self.policy, self.now)) {
                return Err(changed_meanwhile());
            }
            let decided =
                cost.limit(&request.caller, || decide_at(inner, &self.policy, request, self.now))??;
            inner.servers.require_readable_by_all(&decided.events)?;
            require_fitting_format(&self.policy, request, &decided.events)?;
            require_timeable(inner, &decided.events)?;
            let react = |listener: Arc<dyn Listener>| {
                listener.decided(&self.policy, &request.caller, &decided.events, self.now)
            };
            let after_commit: Vec<_> = inner.listeners.all().into_iter().filter_map(react).collect();
            let command_id = CommandId::new(Uuid::now_v7());
            let ended = obsolete_secrets(&decided.events);
            let events = self.stage(request, command_id, &decided)?;
            Ok((command_id, decided, events, ended, after_commit))
        }))
        .unwrap_or_else(|_| {
            tracing::error!(command = request.command.name(), "the evaluation of a command panicked");
            Err(CommandError::Unavailable { reason: "the change can't be evaluated" })
        });
        if self.is_policy_spoiled {
            self.restore_policy();
        }
        let (command_id, decided, events, ended, after_commit) = decided?;
        self.applied.extend(decided.events);
        self.batch.secrets.extend(ended);
        self.after_commit.extend(after_commit);
        let receipt = self.accept(request, command_id, decided.created, events);
        Ok(Accepted {
            receipt,
            ended_credentials: Some(decided.ended_credentials),
            items: Some(decided.items),
        })
    }

    /// Applies the accepted commands again. Only a bug makes this necessary, whereas a copy of the policy from before
    /// each command would make every one of them copy the pages that it changes.
    fn restore_policy(&mut self) {
        self.policy = (*self.policy_before).clone();
        let mut accepted = self.batch.events.iter().zip(&self.applied);
        self.is_policy_spoiled =
            accepted.any(|(stored, event)| self.policy.apply(&stored.meta(), event).is_err());
    }

    /// Makes the events, and applies them to the staged policy.
    fn stage(
        &mut self,
        request: &Request,
        command_id: CommandId,
        decided: &CommandEvents,
    ) -> Result<Vec<StoredEvent>, CommandError> {
        if decided.events.is_empty() {
            return Ok(Vec::new());
        }
        let meta = CommandMeta {
            command_id,
            actor: request.caller.attribution(&self.policy),
            via: request.meta.via,
            request_id: request.meta.request_id.clone(),
            reason: request.meta.reason.clone(),
        };
        let mut chain = self.chain.clone();
        let events = chain.extend(&meta, &decided.events, self.now, &mut Uuid::now_v7).map_err(too_large)?;
        self.is_policy_spoiled = true;
        for (stored, event) in events.iter().zip(&decided.events) {
            self.policy.apply(&stored.meta(), event).map_err(|error| {
                tracing::error!(command = request.command.name(), %error, "an event of a command can't be applied");
                CommandError::Unavailable { reason: "the change contradicts the log" }
            })?;
        }
        self.is_policy_spoiled = false;
        // Take the time from the new head, so that a clock correction also applies to the rest of the batch.
        self.now = chain.head().recorded_at;
        self.chain = chain;
        Ok(events)
    }

    fn accept(
        &mut self,
        request: &Request,
        command_id: CommandId,
        created: Option<Uuid>,
        events: Vec<StoredEvent>,
    ) -> Receipt {
        let last = self.chain.head().offset;
        let first = events.first().map_or(last, |event| event.offset);
        if !events.is_empty() {
            self.batch.events.extend(events);
            self.batch.secrets.extend_from_slice(&request.secrets);
            self.batch
                .secrets
                .extend(request.credential.clone().map(|credential| credential.beginning_at(last)));
        }
        let receipt = Receipt { command_id, first, last, created, repeated: false };
        self.record(&request.caller, &request.meta, &receipt, request.returns_secret);
        receipt
    }

    /// Stages the idempotency record of a request, if it has a key.
    fn record(&mut self, caller: &Caller, meta: &RequestMeta, receipt: &Receipt, has_secret: bool) {
        let Some((key, request_hash)) = &meta.idempotency else { return };
        self.batch.idempotency_records.push(IdempotencyRecord {
            key: IdempotencyKey { caller: idempotency_owner(caller), key: key.clone() },
            request_hash: *request_hash,
            command_id: receipt.command_id,
            first: receipt.first,
            last: receipt.last,
            created_id: receipt.created,
            has_secret,
            at: self.now,
        });
    }

    /// Publishes the new policy, and begins the work of listeners. Everything in the batch must be durable.
    pub(super) fn publish(&mut self, inner: &Arc<EngineState>) {
        if !self.batch.events.is_empty() {
            let head = self.chain.head();
            // Clone the policy instead of moving it out. The clone shares all data, so it is cheaper than the empty
            // policy that `mem::take` would build.
            inner.published.publish(self.policy.clone(), head);
            record_head_metrics(head.offset, 0);
            inner.log_follower.report_commit(head.offset);
            self.after_commit.drain(..).for_each(|begin| begin());
        }
        #[expect(clippy::cast_precision_loss, reason = "a histogram takes floats; a batch is short")]
        metrics::histogram!("charter_writer_batch_commands").record(self.results.len() as f64);
    }

    /// Does before the commit what must come after it, if a test seeded that bug.
    #[cfg(feature = "failpoints")]
    pub(super) fn apply_seeded_bug(&mut self, inner: &EngineState, jobs: &mut VecDeque<Job>) {
        use crate::failpoints::Bug;
        match inner.config.seeded_bug {
            Some(Bug::PublishEarly) => drop(inner.published.publish(self.policy.clone(), self.head())),
            Some(Bug::AnswerEarly) => self.answer(jobs),
            _ => {}
        }
    }

    /// Answers the jobs that were decided, and takes them out of their list.
    pub(super) fn answer(&mut self, jobs: &mut VecDeque<Job>) {
        for (result, job) in self.results.drain(..).zip(std::iter::from_fn(|| jobs.pop_front())) {
            answer(job, result);
        }
    }
}

/// Decides a command as the writer would, on a copy of the published policy, and stores what it would do in the slot.
/// The staged events are dropped.
pub(crate) fn preview(inner: &EngineState, request: &Request, slot: &PreviewSlot) -> CommandError {
    let state = inner.published.load();
    let mut stage = StagedBatch::new(inner, &state);
    match stage.decide(inner, request, Cost::High) {
        Err(error) => error,
        Ok(accepted) => {
            let items = accepted.items.clone().unwrap_or_default();
            let Receipt { created, .. } = accepted.deliver(&request.meta);
            let new_user_keys = request.secrets.iter().filter_map(|write| match write {
                charter_store::SecretWrite::PutUserKey { user, key } => Some((*user, key.clone())),
                _ => None,
            });
            slot.fill(Preview {
                new_user_keys: new_user_keys.collect(),
                before: Arc::clone(&state.policy),
                after: Arc::new(stage.policy),
                now: stage.now,
                events: stage.batch.events,
                created,
                items,
            });
            CommandError::Previewed
        }
    }
}

/// Returns the first result again, if the request is the same.
fn repeated_receipt(meta: &RequestMeta, record: &IdempotencyRecord) -> Result<Receipt, CommandError> {
    let hash: Option<Hash> = meta.idempotency.as_ref().map(|(_, hash)| *hash);
    if hash != Some(record.request_hash) {
        return Err(CommandError::IdempotencyKeyReused);
    }
    if record.has_secret {
        return Err(CommandError::SecretShownOnce);
    }
    let IdempotencyRecord { command_id, first, last, created_id: created, .. } = *record;
    Ok(Receipt { command_id, first, last, created, repeated: true })
}

pub(super) fn idempotency_key(caller: &Caller, meta: &RequestMeta) -> Option<IdempotencyKey> {
    let (key, _) = meta.idempotency.as_ref()?;
    Some(IdempotencyKey { caller: idempotency_owner(caller), key: key.clone() })
}

/// Returns the owner of an idempotency key: no caller ever gets the result of another one.
fn idempotency_owner(caller: &Caller) -> String {
    match caller {
        Caller::User { id, .. } => format!("user:{id}"),
        Caller::ActingFor { user, service, .. } => format!("user:{service}:for:{user}"),
        Caller::Module(namespace) => format!("module:{namespace}"),
        Caller::System => "system".to_owned(),
    }
}

fn require_fitting_format(policy: &Policy, request: &Request, events: &[Event]) -> Result<(), CommandError> {
    if old_logs::needs_new_format(policy, request.caller.user(), request.meta.reason.as_deref(), events) {
        let reason =
            "this change needs the new format of the log, which begins once all servers run this release";
        return Err(CommandError::UpgradeInProgress { reason: reason.to_owned() });
    }
    Ok(())
}

/// The credential was valid when the request arrived, and ended while it waited.
fn credential_ended() -> CommandError {
    CommandError::Refused(Refusal::new(
        Code::InactiveCaller,
        "your session or token has ended: sign in again",
    ))
}

/// What the command was based on has changed since it was read.
fn changed_meanwhile() -> CommandError {
    CommandError::Refused(Refusal::new(Code::Stale, "the data was changed in the meantime: try again"))
}

fn too_large(error: ChainError) -> CommandError {
    let code = match error {
        ChainError::CommandSize(_) => Code::TooManyConsequences,
        ChainError::OffsetsExhausted | ChainError::TooLong { .. } | ChainError::Encode { .. } => {
            Code::LimitExceeded
        }
    };
    CommandError::Refused(Refusal::new(code, error.to_string()))
}

pub(super) fn decide_at(
    inner: &EngineState,
    policy: &Policy,
    request: &Request,
    now: Timestamp,
) -> Result<CommandEvents, Refusal> {
    let mut ids = Uuid::now_v7;
    // Exempt previews from step-up authentication. A preview changes nothing, and users want to see it before they are
    // asked to prove their identity again.
    let credential = request.meta.credential.as_ref();
    let has_fresh_proof = request.meta.preview.is_some()
        || credential.is_some_and(|credential| credential.has_fresh_proof(now));
    let mut context = Context::new(&request.caller, now, &mut ids, &inner.config.limits)
        .if_match(request.meta.if_match)
        .fresh_proof(has_fresh_proof)
        .recent_sign_in(credential.is_some_and(|credential| credential.has_recent_sign_in(now)))
        .applied_set(request.meta.applied_set.as_ref());
    #[cfg(feature = "failpoints")]
    {
        context.disabled_guards = inner.config.disabled_guards;
    }
    decide(policy, &request.command, &mut context)
}
