//! What the leader tells the server, and what it does with the replies.

use super::Leader;
use crate::{
    error::Error,
    follow::{currency::Owed, reports::Reply},
    report::unconfirmed_notice,
    schedule::{Age, Pending},
};
use charter_events::Timestamp;

/// After a restore, Charter may lack a change of any age.
const BEFORE_ALL: Timestamp = Timestamp::MIN;

impl Leader {
    pub(super) fn report(&mut self) {
        let of_part = |Pending { part, age, started_at }| Owed {
            part: Some(part),
            age,
            advanced_at: started_at.map_or(self.marks_advanced_at, |at| self.reports.time_of(at)),
            is_running: started_at.is_some(),
        };
        let of_everything = |age, advanced_at| Owed { part: None, age, advanced_at, is_running: false };
        let owed = (self.schedule.pending().map(of_part))
            .chain([of_everything(self.marks.unseen(), self.marks_advanced_at)])
            .chain(self.passes.owed().map(|age| of_everything(age, self.pass_advanced_at)));
        let currency = self.reports.rules().currency(self.triggers_checked_at, owed);
        self.has_reported_restore = self.passes.owed().any(|age| age.since == BEFORE_ALL);
        self.reports.report(currency, self.passes.ended_from());
    }

    /// Lets the finished marks be deleted once every server has their repairs. An application waits for that deletion.
    pub(super) fn settle_done_marks(&mut self) {
        if self.done.is_empty() {
            return;
        }
        if self.reports.is_everywhere() {
            self.marks.note_done(std::mem::take(&mut self.done));
        } else if self.reports.can_wait_for_servers() {
            self.reports.wait_for_servers(std::mem::take(&mut self.done));
        }
    }

    pub(super) fn replied(&mut self, reply: Reply) -> Result<(), Error> {
        match reply {
            Reply::Report(result) => {
                let unconfirmed_before = self.reports.state().unconfirmed;
                let state = self.unless_failed(result)?;
                let has_succeeded = state.is_some();
                self.reports.reported(state);
                if has_succeeded {
                    self.follow_state(unconfirmed_before);
                }
            }
            Reply::Everywhere(marks, result) => {
                let head = self.unless_failed(result)?;
                self.reports.waited_for_servers(head);
                if head.is_some() {
                    self.marks.note_done(marks);
                } else {
                    self.done.extend(marks);
                }
            }
        }
        Ok(())
    }

    /// Acts on the server's last response.
    pub(super) fn follow_state(&mut self, unconfirmed_before: u64) {
        let state = self.reports.state().clone();
        if state.current_at.is_none() && !self.has_reported_restore {
            self.reports.forget_versions();
            self.passes.require(Age::since(BEFORE_ALL), None);
        }
        if state.unconfirmed > unconfirmed_before {
            self.failures.warn(&unconfirmed_notice(state.unconfirmed));
        } else if state.unconfirmed < unconfirmed_before {
            // A confirmed member may now get what Charter has refused before.
            self.passes.ask();
        }
        // The next report then names an event after the repairs of a pass, which have no marks.
        if !self.reports.is_everywhere() && self.reports.can_wait_for_servers() {
            self.reports.wait_for_servers(Vec::new());
        }
    }

    fn unless_failed<T>(&mut self, result: Result<T, Error>) -> Result<Option<T>, Error> {
        match result {
            Ok(value) => Ok(Some(value)),
            Err(error) if error.ends_lead() => Err(error),
            Err(error) => {
                self.failures.note(&error);
                Ok(None)
            }
        }
    }
}
