//! The input of a decision besides the policy, and its result.

use crate::{
    Limits,
    guard::Guard,
    item_result::ItemResult,
    refusal::{Code, Refusal},
};
use charter_events::{Event, ExternalId, Offset, Timestamp};
use charter_policy::Caller;
use uuid::Uuid;

/// Generates new ids. The server uses UUIDv7; tests use a counter.
pub trait Ids {
    /// Returns an id that was never returned before.
    fn next(&mut self) -> Uuid;
}

impl<F: FnMut() -> Uuid> Ids for F {
    fn next(&mut self) -> Uuid {
        self()
    }
}

/// The caller, time, id generator and limits of a decision. Built with [`Context::new`].
#[non_exhaustive]
pub struct Context<'a> {
    /// The user, module or system that sends the command. It is always passed explicitly.
    pub caller: &'a Caller,
    /// The time of the decision.
    pub now: Timestamp,
    /// Generates ids for new resources.
    pub ids: &'a mut dyn Ids,
    /// The limits that the command must observe.
    pub limits: &'a Limits,
    /// The version of the target that the caller last saw (`If-Match`). Only commands on roles, groups and objects
    /// check it.
    pub if_match: Option<Offset>,
    /// The set of access control lists that the command applies.
    pub applied_set: Option<&'a ExternalId>,
    /// Whether the caller has just proved who they are.
    pub has_fresh_proof: bool,
    /// Whether the caller uses a session, and proved who they are in the last ten minutes.
    pub has_recent_sign_in: bool,
    /// Whether the command is a subcommand of another command.
    pub(crate) is_subcommand: bool,
    /// Disabled guards. Tests use them to prove that a test covers each guard; the product has no such switch.
    #[cfg(feature = "mutants")]
    pub disabled_guards: crate::Guards,
}

impl<'a> Context<'a> {
    /// Creates a context without `If-Match`.
    pub fn new(caller: &'a Caller, now: Timestamp, ids: &'a mut dyn Ids, limits: &'a Limits) -> Self {
        Self {
            caller,
            now,
            ids,
            limits,
            if_match: None,
            applied_set: None,
            has_fresh_proof: false,
            has_recent_sign_in: false,
            is_subcommand: false,
            #[cfg(feature = "mutants")]
            disabled_guards: crate::Guards::NONE,
        }
    }

    /// Requires the target to be at this version.
    #[must_use]
    pub fn if_match(mut self, version: Option<Offset>) -> Self {
        self.if_match = version;
        self
    }

    /// Says whether the caller has just proved who they are.
    #[must_use]
    pub fn fresh_proof(mut self, has_fresh_proof: bool) -> Self {
        self.has_fresh_proof = has_fresh_proof;
        self
    }

    /// Says whether the caller's sign-in is recent.
    #[must_use]
    pub fn recent_sign_in(mut self, has_recent_sign_in: bool) -> Self {
        self.has_recent_sign_in = has_recent_sign_in;
        self
    }

    /// Names the set that the command applies.
    #[must_use]
    pub fn applied_set(mut self, set: Option<&'a ExternalId>) -> Self {
        self.applied_set = set;
        self
    }

    /// Creates the context for the next command of a batch. `If-Match` applies to no command of a batch.
    pub(crate) fn for_next_command(&mut self) -> Context<'_> {
        Context {
            caller: self.caller,
            now: self.now,
            ids: &mut *self.ids,
            limits: self.limits,
            if_match: None,
            applied_set: None,
            has_fresh_proof: self.has_fresh_proof,
            has_recent_sign_in: self.has_recent_sign_in,
            is_subcommand: true,
            #[cfg(feature = "mutants")]
            disabled_guards: self.disabled_guards,
        }
    }

    /// Whether a guard is enabled. Only the test that disables each guard in turn gets `false`.
    #[cfg_attr(
        not(feature = "mutants"),
        expect(clippy::unused_self, reason = "guards can't be disabled in the product")
    )]
    pub(crate) fn is_guard_enabled(&self, guard: Guard) -> bool {
        #[cfg(feature = "mutants")]
        {
            !self.disabled_guards.contains(guard)
        }
        #[cfg(not(feature = "mutants"))]
        {
            let _ = guard;
            true
        }
    }

    /// Runs the check of one guard, if the guard is enabled.
    pub(crate) fn guard(
        &self,
        guard: Guard,
        check: impl FnOnce() -> Result<(), Refusal>,
    ) -> Result<(), Refusal> {
        if self.is_guard_enabled(guard) { check() } else { Ok(()) }
    }
}

/// The result of an accepted command.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CommandEvents {
    /// The events, in the order in which they are appended together. Empty if the state already is as requested.
    pub events: Vec<Event>,
    /// The id of the main resource that the command created, if any.
    pub created: Option<Uuid>,
    /// How many passwords and tokens the command ends because the account passes into other hands.
    pub ended_credentials: usize,
    /// What became of each item, if the command states goals.
    pub items: Vec<ItemResult>,
}

impl CommandEvents {
    /// The state already is as requested.
    pub(crate) fn unchanged() -> Self {
        Self::default()
    }

    /// Events that create no resource.
    pub(crate) fn new(events: Vec<Event>) -> Self {
        Self { events, ..Self::default() }
    }

    /// A single event that creates no resource.
    pub(crate) fn single(event: impl Into<Event>) -> Self {
        Self::new(vec![event.into()])
    }

    /// Events of which the first creates the resource with this id.
    pub(crate) fn created(id: Uuid, events: Vec<Event>) -> Self {
        Self { events, created: Some(id), ..Self::default() }
    }
}

/// Refuses a command with too many events. Commands that know the number in advance call this before they create them.
pub(crate) fn require_event_limit(ctx: &Context<'_>, events: usize) -> Result<(), Refusal> {
    if events <= ctx.limits.command_events {
        return Ok(());
    }
    Err(Refusal::new(
        Code::TooManyConsequences,
        format!(
            "this would take {events} changes at once, and the limit is {}: split it up",
            ctx.limits.command_events
        ),
    ))
}
