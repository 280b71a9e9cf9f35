//! The gains of a previewed command that begin later. A comparison of today's decisions shows nothing of them.

use crate::views::UserNames;
use charter_api_types as dto;
use charter_events::{PermissionKey, Timestamp, UserId};
use charter_http::views::BeforeAndAfter;
use charter_http_core::problem::Problem;
use charter_policy::{Completeness, DiffChange, DiffFilter, DiffRow, DiffScope, LineKind, Summary};
use std::{collections::BTreeSet, sync::Arc};

/// The most later instants that one preview compares.
const INSTANTS_MAX: usize = 8;

/// When the gains of a summary begin that don't begin at once.
pub(crate) struct LaterStarts {
    instants: BTreeSet<Timestamp>,
    /// Whether the summary had all of its lines.
    is_complete: bool,
}

impl LaterStarts {
    pub(super) fn of(summary: &Summary<'_>) -> Self {
        let gains = summary
            .lines()
            .filter(|line| line.kind() == LineKind::Access && line.change() == DiffChange::Gained);
        Self {
            instants: gains.filter_map(|line| line.from()).collect(),
            is_complete: summary.completeness == Completeness::Whole,
        }
    }
}

/// Returns what users would gain later, beyond the rows of today. `None` if there is nothing.
pub(crate) async fn later_gains(
    sides: &Arc<BeforeAndAfter>,
    starts: LaterStarts,
    today: &[DiffRow],
    rows_max: usize,
) -> Result<Option<dto::LaterGains>, Problem> {
    let request = &sides.before;
    let complete = starts.is_complete && starts.instants.len() <= INSTANTS_MAX;
    let mut later = dto::LaterGains { items: Vec::new(), complete };
    let mut known: BTreeSet<Gain> = today.iter().filter(|row| is_gain(row)).map(Gain::of).collect();
    for from in starts.instants.into_iter().take(INSTANTS_MAX) {
        let before = (Arc::clone(&sides.before.policy), from);
        let after = (Arc::clone(&sides.after.policy), from);
        let reader = Arc::clone(sides);
        let earlier = known.clone();
        let is_new =
            move |row: &DiffRow| is_gain(row) && !earlier.contains(&Gain::of(row)) && reader.may_read(row);
        let control = &request.app.control;
        let found =
            control.diff_where(request.share, before, after, DiffFilter::default(), rows_max, is_new).await?;
        known.extend(found.rows.iter().map(Gain::of));
        let names = UserNames::of(request, found.rows.iter().map(|row| row.user)).await;
        let changes: Vec<_> = found.rows.iter().filter_map(|row| sides.to_dto(row, &names)).collect();
        if !changes.is_empty() {
            later.items.push(dto::LaterGain { from, changes });
        }
        if found.ended_by.is_some() {
            later.complete = false;
            break;
        }
    }
    Ok((!later.items.is_empty() || !later.complete).then_some(later))
}

fn is_gain(row: &DiffRow) -> bool {
    row.change == DiffChange::Gained
}

/// What the rows of different instants have in common if they are the same gain.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Gain {
    user: UserId,
    key: PermissionKey,
    scope: DiffScope,
}

impl Gain {
    fn of(row: &DiffRow) -> Self {
        Self { user: row.user, key: row.key.clone(), scope: row.scope }
    }
}
