//! Runs several commands as one batch: either all are accepted or none.
//!
//! The commands are decided in order, each on the result of the previous one, with all guards, for the same caller and
//! at the same time. Refusals: every refusal of one of the commands, with that command in the detail; `limit_exceeded`
//! for more than [`BATCH_COMMANDS_MAX`] commands; `empty`; `invalid_state` for an undo or another batch within the
//! batch.

use crate::{
    AddMember, Command, CommandEvents, Context, SetGroupExternalId,
    command::Decide,
    context::require_event_limit,
    groups::CreateGroup,
    refusal::{Code, Refusal},
    staging::apply_events,
};
use charter_events::{Event, ExternalId, GroupId, UserId};
use charter_policy::{Policy, work};
use uuid::Uuid;

/// The largest number of commands in a batch. The changes to the members of one group don't count, because a directory
/// sends a whole group at once. The limit on the members of a group bounds those changes.
pub const BATCH_COMMANDS_MAX: usize = 1_000;

/// One change of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subcommand {
    /// A command on what has an id already.
    Command(Box<Command>),
    /// Adds a member to the group that an earlier subcommand created.
    JoinCreatedGroup(UserId),
    /// Sets the external id of the group that an earlier subcommand created.
    IdentifyCreatedGroup(ExternalId),
}

impl Subcommand {
    pub(crate) fn command(&self) -> Option<&Command> {
        match self {
            Self::Command(command) => Some(command),
            Self::JoinCreatedGroup(_) | Self::IdentifyCreatedGroup(_) => None,
        }
    }

    /// Creates the subcommand for a command.
    pub fn of(command: impl Into<Command>) -> Self {
        Self::Command(Box::new(command.into()))
    }

    /// Returns the existing group whose members this subcommand changes.
    fn group_of_membership(&self) -> Option<GroupId> {
        match self.command()? {
            Command::AddMember(add) => Some(add.group),
            Command::RemoveMember(remove) => Some(remove.group),
            _ => None,
        }
    }

    fn to_command(&self, created: Option<Uuid>) -> Result<Command, Refusal> {
        let group = || created.map(GroupId::new).ok_or_else(|| Refusal::not_found("group"));
        Ok(match self {
            Self::Command(command) => (**command).clone(),
            Self::JoinCreatedGroup(user) => AddMember { group: group()?, user: *user }.into(),
            Self::IdentifyCreatedGroup(id) => {
                SetGroupExternalId { group: group()?, external_id: Some(id.clone()) }.into()
            }
        })
    }
}

impl Command {
    /// Whether all events of this command come from subcommands, each of which passes through [`crate::decide`].
    pub(crate) const fn consists_of_subcommands(&self) -> bool {
        matches!(
            self,
            Self::CommandBatch(_)
                | Self::ApplyChanges(_)
                | Self::ApplyGuardedChanges(_)
                | Self::RepairDifferences(_)
                | Self::ConfirmRows(_)
                | Self::ApplyCatalogFile(_)
                | Self::Undo(_)
        )
    }
}

/// Several commands that are all accepted or none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandBatch {
    /// The changes, in the order of their decisions.
    pub subcommands: Vec<Subcommand>,
}

impl Decide for CommandBatch {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        if self.subcommands.is_empty() {
            return Err(Refusal::new(Code::Empty, "the request contains no changes"));
        }
        if self.counted_commands() > BATCH_COMMANDS_MAX {
            let detail = format!("one request can make at most {BATCH_COMMANDS_MAX} changes");
            return Err(Refusal::new(Code::LimitExceeded, detail));
        }
        let mut created = None;
        let mut staged = StagedPolicy::new(policy);
        for subcommand in &self.subcommands {
            let command = &subcommand.to_command(created)?;
            let is_nested =
                command.consists_of_subcommands() && !matches!(command, Command::ApplyCatalogFile(_));
            if is_nested || matches!(command, Command::OffboardUser(_) | Command::LockOut(_)) {
                let detail = format!("`{}` can't be combined with other changes", command.name());
                return Err(Refusal::new(Code::InvalidState, detail));
            }

            let new_id =
                staged.decide_next(command, ctx).map_err(|refusal| with_command(command, refusal))?;
            created = created.or(new_id);
        }
        Ok(CommandEvents { events: staged.events, created, ..CommandEvents::default() })
    }
}

impl CommandBatch {
    /// Creates a batch of commands.
    pub fn of(commands: impl IntoIterator<Item = Command>) -> Self {
        Self { subcommands: commands.into_iter().map(Subcommand::of).collect() }
    }

    /// Returns the number of commands that count towards [`BATCH_COMMANDS_MAX`].
    fn counted_commands(&self) -> usize {
        let first_group = self.subcommands.iter().find_map(Subcommand::group_of_membership);
        let is_exempt = |subcommand: &Subcommand| match subcommand.group_of_membership() {
            Some(group) => Some(group) == first_group,
            None => matches!(subcommand, Subcommand::JoinCreatedGroup(_)),
        };
        self.subcommands.iter().filter(|subcommand| !is_exempt(subcommand)).count()
    }

    /// Returns one command that creates a group with its external id and its members.
    pub fn create_group(create: CreateGroup, external_id: Option<ExternalId>, members: &[UserId]) -> Command {
        if external_id.is_none() && members.is_empty() {
            return create.into();
        }
        let mut subcommands = vec![Subcommand::of(create)];
        subcommands.extend(external_id.map(Subcommand::IdentifyCreatedGroup));
        subcommands.extend(members.iter().copied().map(Subcommand::JoinCreatedGroup));
        Self { subcommands }.into()
    }
}

/// The policy after the commands decided so far, and their events.
pub(crate) struct StagedPolicy {
    state: Policy,
    pub(crate) events: Vec<Event>,
}

impl StagedPolicy {
    pub(crate) fn new(policy: &Policy) -> Self {
        Self { state: policy.clone(), events: Vec::new() }
    }

    pub(crate) const fn policy(&self) -> &Policy {
        &self.state
    }

    /// Decides the next command and applies its events to this copy. Returns the id of the created resource. `If-Match`
    /// applies to no command of a batch.
    pub(crate) fn decide_next(
        &mut self,
        command: &Command,
        ctx: &mut Context<'_>,
    ) -> Result<Option<Uuid>, Refusal> {
        let decided = crate::decide(&self.state, command, &mut ctx.for_next_command())?;
        self.add(decided.events, ctx)?;
        require_event_limit(ctx, self.events.len())?;
        Ok(decided.created)
    }

    /// Continues from a copy that began at this state.
    pub(crate) fn adopt(&mut self, later: Self) {
        self.state = later.state;
        self.events.extend(later.events);
    }

    /// Applies events that need no guard of their own.
    pub(crate) fn add(&mut self, events: Vec<Event>, ctx: &Context<'_>) -> Result<(), Refusal> {
        apply_events(&mut self.state, &events, ctx)?;
        self.events.extend(events);
        Ok(())
    }

    /// Like [`Self::decide_next`], but leaves out a command that is refused, that takes more than `steps_max` to
    /// decide, or whose events would be too many.
    pub(crate) fn decide_next_unless_refused(
        &mut self,
        command: &Command,
        steps_max: u64,
        ctx: &mut Context<'_>,
    ) -> Result<(), Refusal> {
        let decide = || crate::decide(&self.state, command, &mut ctx.for_next_command());
        let Ok(Ok(decided)) = work::within(steps_max, decide) else {
            return Ok(());
        };
        if self.events.len() + decided.events.len() < ctx.limits.command_events {
            self.add(decided.events, ctx)?;
        }
        Ok(())
    }
}

/// Adds to a refusal which command was refused.
fn with_command(command: &Command, refusal: Refusal) -> Refusal {
    let member = match command {
        // Leave this refusal as it is, because the caller sent the whole batch as one invitation.
        Command::InviteUser(_) => return refusal,
        Command::AddMember(add) => format!(" of user {}", add.user),
        Command::RemoveMember(remove) => format!(" of user {}", remove.user),
        _ => String::new(),
    };
    let detail = format!("`{}`{member}: {}", command.name(), refusal.detail);
    Refusal { detail, ..refusal }
}
