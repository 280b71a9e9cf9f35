//! Decides which later events are repeated, and appends their commands to the restored log.

use super::{
    remedy::{Remedy, is_judged_last, remainder, remedy},
    words::{Usernames, Words},
};
use crate::ToolError;
use charter_commands::{Code, Command, Context, Limits, Refusal, decide};
use charter_events::{
    Actor, CommandId, CommandMeta, Event, EventMeta, Offset, StoredEvent, Timestamp, UserReactivated, Via,
};
use charter_policy::{Caller, Completeness, DiffChange, DiffFilter, Policy, SummaryOptions, UserStatus};
use charter_store::{Batch, Chain, SecretWrite, Store};
use std::collections::HashSet;
use uuid::Uuid;

/// The work of one comparison: some tens of seconds. A change that takes more is left to the operator.
const COMPARISON_STEPS_MAX: u64 = 150_000_000;
const MAY_GIVE: &str = "it may give access as well as take it: check it, and repeat it";
const MAY_TAKE_TOGETHER: &str =
    "it may have taken access away together with other changes of folders: check it, and repeat it";

/// What becomes of a later event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fate {
    /// The plan takes the same access away again.
    Repeated,
    /// The restored installation does not have what the event took away.
    InPlace,
    /// The event is not repeated, and no user has more access for that.
    Lost,
    /// Access may be back until the operator acts. The text says why.
    NeedsOperator(String),
}

#[derive(Debug, Clone)]
pub struct LaterChange {
    pub offset: Offset,
    pub recorded_at: Timestamp,
    pub type_name: String,
    /// What the event did, as a sentence.
    pub text: String,
    pub fate: Fate,
}

#[derive(Debug)]
struct RepeatedCommand {
    lost_offset: Offset,
    events: Vec<Event>,
}

#[derive(Debug)]
pub struct Plan {
    /// One entry for each later event, in their order.
    pub changes: Vec<LaterChange>,
    /// The policy after all repeated commands.
    pub policy: Policy,
    /// The policy with all suspended users active, and without the commands that only narrow access. A change has to be
    /// harmless there too. Otherwise a forged suspension or deny could hide a gain until an administrator lifts it.
    unrestricted: Policy,
    based_on: Offset,
    now: Timestamp,
    commands: Vec<RepeatedCommand>,
}

struct Decided {
    events: Vec<Event>,
    after: Policy,
}

/// A move or a change of inheritance, which decides what reaches an object from its folders.
struct Placement<'a> {
    change: &'a mut LaterChange,
    event: Event,
}

/// What a command does to access. Both hold if the comparison was cut.
struct Effects {
    may_give: bool,
    may_take: bool,
}

impl Plan {
    /// Plans on `current`, which is the policy of the backup, or a later state of the restored log.
    ///
    /// # Errors
    /// [`ToolError::Fold`] if the events of an accepted command can't be applied.
    pub fn new(
        backup: &Policy,
        current: &Policy,
        later: &[StoredEvent],
        usernames: Usernames<'_>,
        now: Timestamp,
    ) -> Result<Self, ToolError> {
        let now = now.max(current.recorded_at());
        let suspended = backup.users().filter(|user| user.status == UserStatus::Suspended);
        let reactivations: Vec<Event> =
            suspended.map(|user| UserReactivated { user: user.id }.into()).collect();
        let mut plan = Self {
            changes: Vec::new(),
            policy: current.clone(),
            unrestricted: applied(backup, &reactivations, now)?,
            based_on: current.version(),
            now,
            commands: Vec::new(),
        };
        let mut words = Words::new(backup, usernames);
        let mut changes: Vec<_> = later.iter().map(|stored| described(stored, &mut words)).collect();
        for is_last_round in [false, true] {
            for (change, stored) in changes.iter_mut().zip(later) {
                if let Ok(event) = stored.decode()
                    && is_judged_last(&event) == is_last_round
                {
                    change.fate = plan.judge(&event, stored.offset)?;
                }
            }
        }
        plan.judge_again(lost_placements(&mut changes, later))?;
        Ok(Self { changes, ..plan })
    }

    /// Whether the plan would write anything.
    pub const fn has_commands(&self) -> bool {
        !self.commands.is_empty()
    }

    fn judge(&mut self, event: &Event, lost_offset: Offset) -> Result<Fate, ToolError> {
        let remedy = remedy(&self.policy, event, self.now);
        let command = match &remedy {
            Remedy::None => return Ok(Fate::Lost),
            Remedy::InPlace => return Ok(Fate::InPlace),
            Remedy::ByHand(advice) => return Ok(Fate::NeedsOperator((*advice).to_owned())),
            Remedy::Narrowing(command) | Remedy::IfNoGain(command) | Remedy::IfOnlyLoss(command) => command,
        };
        let decided = match self.decided(&self.policy, command)? {
            Ok(decided) => decided,
            Err(refusal) if refusal.code == Code::AlreadyGranted => return Ok(Fate::InPlace),
            Err(refusal) => {
                let rest =
                    remainder(&self.policy, event).map(|advice| format!("; {advice}")).unwrap_or_default();
                return Ok(Fate::NeedsOperator(format!("it is refused: {}{rest}", refusal.detail)));
            }
        };
        let rest = remainder(&self.policy, event).map(|advice| Fate::NeedsOperator(advice.to_owned()));
        if decided.events.is_empty() {
            let gave_more =
                matches!(event, Event::RolePermissionsChanged(changed) if !changed.added.is_empty());
            return Ok(rest.unwrap_or(if gave_more { Fate::Lost } else { Fate::InPlace }));
        }
        if !matches!(remedy, Remedy::Narrowing(_)) {
            let Ok(unrestricted) = self.decided(&self.unrestricted, command)? else {
                return Ok(Fate::NeedsOperator(MAY_GIVE.to_owned()));
            };
            let today = self.effects(&self.policy, &decided.after);
            let hidden = self.effects(&self.unrestricted, &unrestricted.after);
            let may_give = today.may_give || hidden.may_give;
            let may_take = today.may_take || hidden.may_take;
            if may_give && may_take {
                return Ok(Fate::NeedsOperator(MAY_GIVE.to_owned()));
            }
            if may_give || (!may_take && matches!(remedy, Remedy::IfOnlyLoss(_))) {
                return Ok(rest.unwrap_or(Fate::Lost));
            }
            self.unrestricted = unrestricted.after;
        }
        self.policy = decided.after;
        self.commands.push(RepeatedCommand { lost_offset, events: decided.events });
        Ok(rest.unwrap_or(Fate::Repeated))
    }

    /// A placement that took nothing at its time may take access after later changes, or together with others.
    fn judge_again(&mut self, mut placements: Vec<Placement<'_>>) -> Result<(), ToolError> {
        if self.has_commands() {
            for placement in &mut placements {
                placement.change.fate = self.judge(&placement.event, placement.change.offset)?;
            }
        }
        let mut with_all = self.policy.clone();
        let mut still_lost = Vec::new();
        for Placement { change, event } in placements {
            if change.fate == Fate::Lost
                && let Remedy::IfNoGain(command) | Remedy::IfOnlyLoss(command) =
                    remedy(&with_all, &event, self.now)
                && let Ok(decided) = self.decided(&with_all, &command)?
            {
                with_all = decided.after;
                still_lost.push(change);
            }
        }
        if !still_lost.is_empty() && self.effects(&self.policy, &with_all).may_take {
            for change in still_lost {
                change.fate = Fate::NeedsOperator(MAY_TAKE_TOGETHER.to_owned());
            }
        }
        Ok(())
    }

    fn decided(&self, policy: &Policy, command: &Command) -> Result<Result<Decided, Refusal>, ToolError> {
        let limits = Limits::default();
        let mut ids = Uuid::now_v7;
        Ok(match decide(policy, command, &mut Context::new(&Caller::System, self.now, &mut ids, &limits)) {
            Ok(accepted) => {
                Ok(Decided { after: applied(policy, &accepted.events, self.now)?, events: accepted.events })
            }
            Err(refusal) => Err(refusal),
        })
    }

    fn effects(&self, before: &Policy, after: &Policy) -> Effects {
        let options = SummaryOptions {
            filter: DiffFilter::default(),
            looks_ahead: true,
            applicable_only: false,
            steps_max: COMPARISON_STEPS_MAX,
        };
        let summary = before.summarize(self.now, after, self.now, &options);
        let is_cut = summary.completeness != Completeness::Whole;
        let has = |change| is_cut || summary.lines().any(|line| line.change() == change);
        Effects { may_give: has(DiffChange::Gained), may_take: has(DiffChange::Lost) }
    }

    /// Appends the repeated commands in one transaction.
    ///
    /// # Errors
    /// [`ToolError::OtherLog`] if the log has grown since the plan was made; [`ToolError::Store`].
    pub async fn append(&self, store: &dyn Store) -> Result<(), ToolError> {
        let mut append = store.append().await?;
        if append.head().offset != self.based_on {
            return Err(ToolError::OtherLog("the log has changed since the restore read it".to_owned()));
        }
        let mut chain = Chain::new(append.head());
        for RepeatedCommand { lost_offset, events } in &self.commands {
            let meta = CommandMeta {
                command_id: CommandId::new(Uuid::now_v7()),
                actor: Actor::System,
                via: Via::Cli,
                request_id: None,
                reason: Some(format!(
                    "Repeats event {lost_offset} of the history that a restore has replaced"
                )),
            };
            let stored = chain.extend(&meta, events, self.now, &mut Uuid::now_v7);
            let stored =
                stored.map_err(|error| ToolError::Fold { offset: *lost_offset, why: error.to_string() })?;
            let secrets = events.iter().filter_map(removed_password).collect();
            append.write(&Batch { events: stored, secrets, ..Batch::default() }).await?;
        }
        append.commit().await?;
        Ok(())
    }
}

/// Returns the lost placements that no later event has replaced, in their order.
fn lost_placements<'a>(changes: &'a mut [LaterChange], later: &[StoredEvent]) -> Vec<Placement<'a>> {
    let mut seen = HashSet::new();
    let mut placements = Vec::new();
    for (change, stored) in changes.iter_mut().zip(later).rev() {
        let Ok(event) = stored.decode() else { continue };
        let object = match &event {
            Event::ObjectMoved(moved) => moved.object,
            Event::ObjectInheritanceChanged(changed) => changed.object,
            _ => continue,
        };
        let is_last = seen.insert((object.as_uuid(), stored.type_name.as_str()));
        if is_last && change.fate == Fate::Lost {
            placements.push(Placement { change, event });
        }
    }
    placements.reverse();
    placements
}

fn removed_password(event: &Event) -> Option<SecretWrite> {
    let Event::CredentialPasswordChanged(changed) = event else { return None };
    Some(SecretWrite::RemovePassword { user: changed.user })
}

/// An event keeps this fate only if it can't be decoded.
fn described(stored: &StoredEvent, words: &mut Words<'_>) -> LaterChange {
    LaterChange {
        offset: stored.offset,
        recorded_at: stored.recorded_at,
        type_name: stored.type_name.clone(),
        text: words.describe(stored),
        fate: Fate::NeedsOperator("this build can't read it: it is forged, or of a newer release".to_owned()),
    }
}

fn applied(policy: &Policy, events: &[Event], now: Timestamp) -> Result<Policy, ToolError> {
    let mut after = policy.clone();
    for event in events {
        let offset = after.version().plus(1).unwrap_or(Offset::MAX);
        let meta = EventMeta { offset, recorded_at: now.max(after.recorded_at()), actor: Actor::System };
        after.apply(&meta, event).map_err(|error| ToolError::Fold { offset, why: error.to_string() })?;
    }
    Ok(after)
}
