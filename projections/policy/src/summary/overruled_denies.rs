//! Which denies some existing grants overrule.

use crate::{Completeness, DiffFilter, Policy, SummaryOptions, questions::evaluator::subjects_of, work};
use charter_events::{Actor, Effect, EventMeta, GrantId, GrantRevoked, Subject, Timestamp};

impl Policy {
    /// Whether an allow has a deny on its scope or above, which may be for one of its users. This is much quicker than
    /// [`Policy::denies_overruled_by`], and false for most grants.
    pub fn may_overrule_deny(&self, grant: GrantId) -> bool {
        let Some(allow) = self.grant(grant).filter(|it| it.effect == Effect::Allow) else { return false };
        let mut chain = self.target(allow.scope).into_iter().flat_map(|target| self.scope_chain(target));
        chain.any(|scope| match allow.subject {
            Subject::User(user) => {
                let subjects = self.known_principal(user).into_iter().flat_map(subjects_of);
                let entries = subjects.flat_map(|subject| scope.entries.addressed_to(subject));
                entries.inspect(|_| work::count(1)).any(|entry| entry.flags.is_deny())
            }
            Subject::Group(_) => {
                scope.entries.iter().inspect(|_| work::count(1)).any(|it| it.flags.is_deny())
            }
        })
    }

    /// Returns the denies that would decide for some user, now or later, if these allows did not exist. Returns `None`
    /// if the comparison takes more than `steps_max`.
    pub fn denies_overruled_by(
        &self,
        allows: &[GrantId],
        now: Timestamp,
        steps_max: u64,
    ) -> Option<Vec<GrantId>> {
        let mut without = self.clone();
        for grant in allows.iter().copied() {
            let meta = EventMeta { offset: without.version.plus(1)?, recorded_at: now, actor: Actor::System };
            without.apply(&meta, &GrantRevoked { grant }.into()).ok()?;
        }
        let options = SummaryOptions {
            filter: DiffFilter::default(),
            looks_ahead: true,
            applicable_only: true,
            steps_max,
        };
        let summary = without.summarize(now, self, now, &options);
        (summary.completeness == Completeness::Whole).then_some(summary.overruled_denies)
    }
}
