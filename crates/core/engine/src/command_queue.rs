//! The queue between callers and the writer.

use crate::{
    error::CommandError,
    fair_share::{BlockingPermit, BlockingPool, PermitPool, Permits},
    request::{Receipt, Request, RequestMeta},
};
use charter_policy::Caller;
use tokio::sync::{mpsc, oneshot};
use tracing::Span;

/// How many costly commands are decided or queued at once. Any other command waits for at most these.
const COSTLY_COMMANDS_MAX: usize = 2;
const WAITING_COSTLY_COMMANDS_MAX: usize = 256;

/// What a caller needs from the writer. Every acknowledgement comes from there, because only the writer makes sure that
/// it is durable.
pub(crate) enum Work {
    /// Decide a command, and append its events.
    Command(Box<Request>),
    /// Acknowledge a request in which its use case found nothing to change.
    Unchanged(Box<Origin>),
    /// Acknowledge again a request that has an idempotency record.
    Repeated(Box<Origin>),
}

/// The caller and the metadata of a request.
pub(crate) struct Origin {
    pub(crate) caller: Caller,
    pub(crate) meta: RequestMeta,
}

impl Work {
    pub(crate) fn caller(&self) -> &Caller {
        match self {
            Self::Command(request) => &request.caller,
            Self::Unchanged(origin) | Self::Repeated(origin) => &origin.caller,
        }
    }

    pub(crate) fn meta(&self) -> &RequestMeta {
        match self {
            Self::Command(request) => &request.meta,
            Self::Unchanged(origin) | Self::Repeated(origin) => &origin.meta,
        }
    }

    /// The name in traces.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Command(request) => request.command.name(),
            Self::Unchanged(_) => "unchanged",
            Self::Repeated(_) => "repeated",
        }
    }
}

/// Work that waits for the writer.
pub(crate) struct Job {
    pub(crate) work: Work,
    pub(crate) reply: oneshot::Sender<Result<Receipt, CommandError>>,
    /// The span of the command, from the queue to its answer.
    pub(crate) span: Span,
    /// Counts the command against its caller's share of the queue until it is decided, even if the caller stops
    /// waiting.
    pub(crate) permit: Option<Permits>,
    /// A costly command keeps its caller's turn until it is decided, so the queue has at most one of each caller.
    pub(crate) costly_turn: Option<BlockingPermit>,
}

pub(crate) enum WriterMessage {
    Command(Box<Job>),
    /// Lock the head and read what is missing. Answered once that was tried.
    CatchUp(oneshot::Sender<()>),
}

/// The receiving end of the queue.
pub(crate) type Jobs = mpsc::Receiver<WriterMessage>;

/// The sending end of the queue, and the pools that limit what each caller may have in it.
pub(crate) struct Queue {
    pub(crate) sender: mpsc::Sender<WriterMessage>,
    pub(crate) permits: PermitPool,
    pub(crate) costly_turns: BlockingPool,
}

impl Queue {
    pub(crate) fn new(commands_max: usize) -> (Self, Jobs) {
        let (sender, jobs) = mpsc::channel(commands_max.max(1));
        let costly_turns = BlockingPool::for_long_tasks(COSTLY_COMMANDS_MAX, WAITING_COSTLY_COMMANDS_MAX);
        (Self { sender, permits: PermitPool::new(commands_max.max(1)), costly_turns }, jobs)
    }

    /// Returns how many commands wait.
    #[cfg(feature = "failpoints")]
    pub(crate) fn waiting(&self) -> usize {
        self.sender.max_capacity() - self.sender.capacity()
    }
}
