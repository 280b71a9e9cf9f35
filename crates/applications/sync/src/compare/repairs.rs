//! Has the server repair the differences that a dry run has found.

use super::{
    dry_run::{Differing, pages, send_valid_items},
    lesser::{leaves_access, lesser_repairs},
    order::in_order,
};
use crate::{
    api::Statement,
    context::Context,
    database::Lock,
    error::Error,
    item::{Item, Kind},
    report::{NAME_REPLACED, Outcome, Report},
    tables::InvalidRows,
};
use std::collections::{HashMap, HashSet};

/// What one round of repairs has done.
#[derive(Debug, Default)]
pub(super) struct Repaired {
    pub(super) report: Report,
    /// Whether something changed in Charter during the round, or a removal is not finished.
    pub(super) must_repeat: bool,
    /// Whether a repair may have changed more than its item, as the admission of a member does.
    pub(super) has_side_effects: bool,
    /// Whether a refusal has left access that the tables don't give.
    pub(super) leaves_access: bool,
}

/// A statement that repairs. It began before the tables were read, so the server leaves alone what has changed since.
pub(super) struct Repairs<'a> {
    statement: Statement<'a>,
    lock: &'a Lock,
    done: Repaired,
}

impl<'a> Repairs<'a> {
    /// Returns `None` for a preview.
    pub(super) async fn begin(context: &'a Context) -> Result<Option<Self>, Error> {
        let Some(lock) = &context.lock else { return Ok(None) };
        let statement = context.api().begin(&context.beginning()).await?;
        Ok(Some(Self { statement, lock, done: Repaired::default() }))
    }

    /// Returns the items that were refused.
    pub(super) async fn carry_out(
        &mut self,
        differing: Vec<Differing>,
        is_all_new: bool,
    ) -> Result<Vec<Item>, Error> {
        let mut all_refused = Vec::new();
        for page in pages(&in_order(differing, is_all_new), |it| &it.item) {
            let refused = self.send(page.iter().map(|it| it.item.clone()).collect(), true).await?;
            let lesser: Vec<Item> = refused.iter().flat_map(lesser_repairs).collect();
            let mut refused_lesser = HashSet::new();
            for page in pages(&lesser, |item| item) {
                let refused = self.send(page.to_vec(), false).await?;
                refused_lesser.extend(refused.into_iter().map(|it| it.item.json.get().to_owned()));
            }
            let has_no_substitute = |it: &Differing| {
                lesser_repairs(it).iter().all(|lesser| refused_lesser.contains(lesser.json.get()))
            };
            self.done.leaves_access |= refused.iter().any(|it| leaves_access(it) && has_no_substitute(it));
            all_refused.extend(refused.into_iter().map(|it| it.item));
        }
        Ok(all_refused)
    }

    pub(super) fn finish(self) -> Repaired {
        self.done
    }

    /// Returns the repairs that were refused.
    async fn send(&mut self, mut page: Vec<Item>, reports_refusals: bool) -> Result<Vec<Differing>, Error> {
        let mut invalid = InvalidRows::default();
        self.lock.confirm().await?;
        let sent = send_valid_items(&mut self.statement, &mut page, &mut invalid).await;
        // If the lock was lost meanwhile, the page may have undone the work of another copy.
        self.lock.confirm().await?;
        let reply = sent.map_err(|error| match error {
            Error::Charter(error) if error.status().is_none_or(|it| it.is_server_error()) => {
                Error::Unconfirmed(error)
            }
            other => other,
        })?;
        self.done.report.faults.extend(invalid.faults);
        let as_refused = |item| Differing { item, outcome: Outcome::Created, changed: Vec::new() };
        let mut refused: Vec<Differing> = invalid.failed_denies.into_iter().map(as_refused).collect();
        let mut outcomes_of_users = HashMap::new();
        for reported in reply.differences {
            let item =
                reported.item.and_then(|index| page.get(index)).ok_or(Error::Response("item"))?.clone();
            let repair =
                Differing { item, outcome: Outcome::of(reported.outcome)?, changed: reported.changed };
            self.done.must_repeat |= reported.unfinished;
            match reported.not_repaired {
                None if repair.item.kind == Kind::User => {
                    // A user's suspension and the rest of their item count as one repair.
                    outcomes_of_users.insert(repair.item.external_id(), repair.outcome);
                }
                None => {
                    self.done.report.count(repair.outcome);
                    self.done.has_side_effects |= has_side_effects(&repair);
                }
                Some(refusal) if refusal.code == "stale" => self.done.must_repeat = true,
                // A user who can't be given a substitute name either may be missing, or may not be active.
                Some(refusal) if reports_refusals || repair.item.kind == Kind::User => {
                    let is_of_name =
                        reports_refusals && repair.item.kind == Kind::User && refusal.code == "name_taken";
                    let code = if is_of_name { NAME_REPLACED } else { &refusal.code };
                    self.done.report.faults.push(repair.item.fault(code, refusal.detail));
                    refused.push(repair);
                }
                Some(_) => refused.push(repair),
            }
        }
        outcomes_of_users.into_values().for_each(|outcome| self.done.report.count(outcome));
        Ok(refused)
    }
}

/// An admission and a removal clear what the member has in the customer, and a move or a new owner can end grants.
fn has_side_effects(repair: &Differing) -> bool {
    repair.item.kind == Kind::CustomerMember
        || (repair.outcome == Outcome::Changed && (repair.changes("parent") || repair.changes("owner")))
}
