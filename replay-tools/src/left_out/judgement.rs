//! Folds the left-out events, compares the result with the restored state, and appends the commands that take the
//! difference away.

use super::{
    Comparison,
    candidates::States,
    taking::{Step, Taking},
};
use crate::{ToolError, replay};
use charter_events::{Actor, CommandId, CommandMeta, Event, Hash, Head, Offset, StoredEvent, Timestamp, Via};
use charter_policy::Policy;
use charter_store::{Batch, Chain, SecretWrite, Store, chain};
use std::collections::{BTreeSet, HashMap, HashSet};
use uuid::Uuid;

const UUID_CHARS: usize = 36;
/// The events of backups, rebuilds and keys change no state that a comparison covers.
const AREA_WITHOUT_ACCESS: &str = "operations.";

/// The events that may have followed the restored log.
#[derive(Clone, Copy)]
pub struct LeftOut<'a> {
    /// The policy at `fork`.
    pub restored: &'a Policy,
    /// The last restored event.
    pub fork: Head,
    /// The policy of the restored store, which has at least the event that records the restore once it is written.
    pub current: &'a Policy,
    /// By offset. Sources that differ give several events at an offset.
    pub events: &'a [StoredEvent],
    /// The last event that is known to have existed.
    pub last_known: Offset,
    /// Whether the difference is to be taken away. That is not so for events that the operator has abandoned.
    pub only_lack_proof: bool,
    pub now: Timestamp,
}

/// What becomes of a left-out event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// A command takes the same access away again.
    Repeated,
    /// The event is gone, and the restored state allows nothing more for that.
    Lost,
    /// The event may be a reason why the restored state still allows more.
    MayHaveTakenAccess,
    /// The fold has stopped before the event, or has followed another event at its offset.
    NotJudged,
}

#[derive(Debug)]
pub struct Judgement {
    /// What the restored state allows in addition to the state after the left-out events.
    pub additional: Comparison,
    /// The part of `additional` that remains after the commands of this judgement.
    pub remaining: Comparison,
    /// The first event that is missing or can't be folded. The events from there on are not judged.
    pub gap_at: Option<Offset>,
    /// One entry for each left-out event, in their order.
    pub fates: Vec<Fate>,
    steps: Vec<Step>,
    based_on: Offset,
    fork: Offset,
    now: Timestamp,
}

/// The state after the left-out events that continue the restored log without a gap, in whole commands.
struct Fold {
    policy: Policy,
    hashes: HashSet<Hash>,
}

impl Judgement {
    /// # Errors
    /// [`ToolError::Fold`] if the events of an accepted command can't be applied.
    pub fn new(left_out: &LeftOut<'_>) -> Result<Self, ToolError> {
        let LeftOut { restored, current, now, .. } = *left_out;
        let fold = fold(left_out);
        let additional = Comparison::new(&fold.policy, restored, now)?;
        let states = States { restored, lost: &fold.policy };
        let has_candidates = left_out.only_lack_proof && !fold.hashes.is_empty();
        let candidates = if has_candidates { states.candidates(&additional.differences) } else { Vec::new() };
        let taking = Taking::run(states, current, candidates, now)?;
        let remaining = additional.remaining_in(&taking.policy, now)?;

        let repeated = repeated_events(left_out.events, &taking.steps);
        let unrepeated = if remaining.is_empty() { Fate::Lost } else { Fate::MayHaveTakenAccess };
        let fate = |(index, event): (usize, &StoredEvent)| {
            let is_folded = fold.hashes.contains(&chain::hash(left_out.fork.log_id, event));
            match (is_folded, repeated.contains(&index)) {
                (false, _) => Fate::NotJudged,
                (true, true) => Fate::Repeated,
                (true, false) if event.type_name.starts_with(AREA_WITHOUT_ACCESS) => Fate::Lost,
                (true, false) => unrepeated,
            }
        };
        let fates = left_out.events.iter().enumerate().map(fate).collect();
        let folded_up_to = fold.policy.version();
        Ok(Self {
            additional,
            remaining,
            gap_at: folded_up_to.plus(1).filter(|next| *next <= left_out.last_known),
            fates,
            steps: taking.steps,
            based_on: current.version(),
            fork: left_out.fork.offset,
            now: now.max(current.recorded_at()),
        })
    }

    /// Whether access may be back even after the commands of this judgement.
    pub fn needs_operator(&self) -> bool {
        !self.remaining.is_empty() || self.gap_at.is_some() || self.fates.contains(&Fate::NotJudged)
    }

    /// Returns the events of each command that takes access away.
    pub fn commands(&self) -> impl Iterator<Item = &[Event]> {
        self.steps.iter().flat_map(|step| &step.commands).map(Vec::as_slice)
    }

    /// Appends the commands, and makes the given changes of secrets, in one transaction.
    ///
    /// # Errors
    /// [`ToolError::OtherLog`] if the log has grown since the judgement; [`ToolError::Store`].
    pub async fn append(&self, store: &dyn Store, secrets: Vec<SecretWrite>) -> Result<(), ToolError> {
        let mut append = store.append().await?;
        if append.head().offset != self.based_on {
            return Err(ToolError::OtherLog("the log has changed since the restore read it".to_owned()));
        }
        let mut chain = Chain::new(append.head());
        for events in self.commands() {
            let meta = CommandMeta {
                command_id: CommandId::new(Uuid::now_v7()),
                actor: Actor::System,
                via: Via::Cli,
                request_id: None,
                reason: Some(format!(
                    "The events after {} that a restore left out had taken this access away",
                    self.fork
                )),
            };
            let stored = chain.extend(&meta, events, self.now, &mut Uuid::now_v7);
            let stored =
                stored.map_err(|error| ToolError::Fold { offset: self.fork, why: error.to_string() })?;
            append.write(&Batch { events: stored, ..Batch::default() }).await?;
        }
        for write in secrets {
            append.write(&Batch { secrets: vec![write], ..Batch::default() }).await?;
        }
        append.commit().await?;
        Ok(())
    }
}

fn fold(left_out: &LeftOut<'_>) -> Fold {
    let mut fold = Fold { policy: left_out.restored.clone(), hashes: HashSet::new() };
    let mut policy = fold.policy.clone();
    let mut previous = left_out.fork.hash;
    let mut command = Vec::new();
    for event in left_out.events {
        if event.prev_hash != previous {
            continue;
        }
        if replay::apply(&mut policy, event).is_err() {
            break;
        }
        previous = chain::hash(left_out.fork.log_id, event);
        command.push(previous);
        if event.ends_command() {
            fold.policy = policy.clone();
            fold.hashes.extend(command.drain(..));
        }
    }
    fold
}

/// Returns, for each step, the last event that names all that the step changes. Only the report uses this.
fn repeated_events(events: &[StoredEvent], steps: &[Step]) -> BTreeSet<usize> {
    let mut mentions: HashMap<Uuid, BTreeSet<usize>> =
        steps.iter().flat_map(|step| &step.ids).map(|id| (*id, BTreeSet::new())).collect();
    for (index, event) in events.iter().enumerate() {
        let texts = event.payload.split(|byte| *byte == b'"').filter(|text| text.len() == UUID_CHARS);
        for id in texts.filter_map(|text| Uuid::try_parse_ascii(text).ok()) {
            mentions.entry(id).and_modify(|indexes| indexes.extend([index]));
        }
    }
    let of_step = |step: &Step| {
        let names =
            |index: &usize, id: &Uuid| mentions.get(id).is_some_and(|indexes| indexes.contains(index));
        let mut naming = mentions
            .get(step.ids.first()?)?
            .iter()
            .rev()
            .filter(|index| step.ids.iter().all(|id| names(index, id)));
        let own_type = step.commands.first()?.first()?.type_name();
        let of_same_type =
            naming.clone().find(|index| events.get(**index).is_some_and(|event| event.type_name == own_type));
        of_same_type.or_else(|| naming.next()).copied()
    };
    steps.iter().filter_map(of_step).collect()
}
