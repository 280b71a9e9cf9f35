//! Reads the [periods of access](charter_policy::periods) from a log. The server and the offline tool both use it.

mod span;

pub use span::{KnownLog, ResolvedSpan, UnknownSpan};

use crate::{ToolError, commands::Commands};
use charter_events::{Event, GrantId, Head, ObjectId, ObjectReference, Scope};
use charter_policy::{
    Policy,
    periods::{PageLimits, PeriodError, PeriodPage, PeriodQuestion, PeriodTracker},
};
use charter_store::{as_of::event_at, chain};
use std::collections::{BTreeMap, BTreeSet};

/// The most objects that the refusal of an ambiguous name lists.
const LISTED_OBJECTS_MAX: usize = 10;

#[derive(Debug, thiserror::Error)]
pub enum PeriodsError {
    #[error(transparent)]
    Log(#[from] ToolError),
    #[error(transparent)]
    Periods(#[from] PeriodError),
    #[error("there was no object `{0}` during this time")]
    NoSuchObject(String),
    #[error("several objects had this name during this time: name the object by its id, such as {}", .0.join(" or "))]
    SeveralObjects(Vec<String>),
}

/// A page, and the reasons for which the grants in its causes were issued.
#[derive(Debug, Default)]
pub struct Periods {
    pub page: PeriodPage,
    pub reasons: BTreeMap<GrantId, Option<String>>,
}

/// Reads one span of a log.
pub struct PeriodReader<'a> {
    pub log: KnownLog<'a>,
    pub span: &'a ResolvedSpan,
    /// The policy at which reading begins, at the latest that of the span's start. Earlier causes stay unknown.
    pub start: Policy,
    pub start_head: Head,
}

impl<'a> PeriodReader<'a> {
    pub fn from_first_event(log: KnownLog<'a>, span: &'a ResolvedSpan) -> Self {
        Self { log, span, start: Policy::new(), start_head: chain::empty(log.head.log_id) }
    }

    /// Returns one page of the answer.
    ///
    /// # Errors
    /// [`PeriodsError::Log`], [`PeriodsError::Periods`].
    pub async fn page(&self, question: &PeriodQuestion, limits: PageLimits) -> Result<Periods, PeriodsError> {
        let states = &self.span.states;
        let begins_after_file = states.last < states.first;
        if begins_after_file {
            return Ok(Periods::default());
        }
        let mut tracker = PeriodTracker::new(question.clone(), states.clone(), self.start.clone(), limits)?;
        let mut commands = self.commands();
        while let Some(command) = commands.next().await? {
            tracker.apply(&command)?;
        }
        let page = tracker.finish()?;
        Ok(Periods { reasons: self.reasons(&page).await?, page })
    }

    async fn reasons(&self, page: &PeriodPage) -> Result<BTreeMap<GrantId, Option<String>>, ToolError> {
        let grants: BTreeMap<_, _> = page
            .periods
            .iter()
            .flat_map(|period| period.began.iter().chain(&period.ended))
            .filter_map(|cause| cause.grants.first())
            .map(|grant| (grant.id, grant.changed_at))
            .collect();
        let mut reasons = BTreeMap::new();
        for (grant, offset) in grants {
            let stored = event_at(self.log.store, offset).await?;
            let is_issue = matches!(stored.decode(), Ok(Event::GrantIssued(_)));
            reasons.insert(grant, stored.command.reason.filter(|_| is_issue));
        }
        Ok(reasons)
    }

    /// Finds the scope that had a name during the span, or else has the name now. The object may have been deleted.
    ///
    /// # Errors
    /// [`PeriodsError`]. If the name passed to another object, an answer about either object would omit access.
    pub async fn find_scope(&self, text: &str) -> Result<Scope, PeriodsError> {
        if text == "global" {
            return Ok(Scope::Global);
        }
        let policy = self.log.policy;
        let missing = || PeriodsError::NoSuchObject(text.to_owned());
        let reference = ObjectReference::parse(text).ok_or_else(missing)?;
        let present = policy.resolve_object(text);
        if let Some(id) = reference.name.parse().ok().filter(|id| policy.has_had_object(*id))
            && present == policy.object(id).map(|object| object.id)
        {
            return Ok(Scope::Object(id));
        }
        if let Some(object) = present.and_then(|id| policy.object(id))
            && object.changed_at <= self.span.states.first.version
        {
            return Ok(Scope::Object(object.id));
        }
        let named = self.objects_named(text).await?;
        if named.len() > 1 {
            let ids =
                named.iter().take(LISTED_OBJECTS_MAX).map(|id| format!("`{}:{id}`", reference.object_type));
            return Err(PeriodsError::SeveralObjects(ids.collect()));
        }
        named.first().copied().or(present).map(Scope::Object).ok_or_else(missing)
    }

    async fn objects_named(&self, text: &str) -> Result<BTreeSet<ObjectId>, PeriodsError> {
        let mut policy = self.start.clone();
        let mut commands = self.commands();
        let mut named = BTreeSet::new();
        loop {
            if policy.version() >= self.span.states.first.version {
                named.extend(policy.resolve_object(text));
            }
            let Some(command) = commands.next().await? else { return Ok(named) };
            for (meta, event) in &command.events {
                policy.apply(meta, event).map_err(PeriodError::from)?;
            }
        }
    }

    fn commands(&self) -> Commands<'a> {
        Commands::new(self.log.store, self.start_head, self.span.last_head)
    }
}
