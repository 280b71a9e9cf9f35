//! The result of rolling a backup forward: the events to append, the policy after them, and what is left out.

use super::{
    Goal, RecoveryError, Remainder, Sources,
    chains::{Chains, Link, Path, Relation},
    course::Course,
    proof::{TrustedHead, Witness},
    secret_events::{Secret, concerns_secrets, secret_ended_by},
    timelines::{fork_of, start_of},
};
use crate::{
    ToolError,
    backup::{BackupError, BadFile, Secrets, Verified},
    left_out::{Comparison, Judgement, LeftOut, LeftOutCommand, Repetition, commands_after},
    replay::{self, NotApplied},
};
use charter_events::{Head, Offset, SealedProfile, StoredEvent, Timestamp, UserId};
use charter_policy::Policy;
use charter_store::{AsOf, StoreError, UserKey, as_of::follows_lost_time, chain::Verifier};
use std::{
    collections::HashSet,
    io::{self, BufReader, Read, Seek},
};

/// The events that only one source proves, and the access that they give.
pub struct Advance {
    /// The head that the source names.
    pub head: Link,
    /// The last event that is proven without the source.
    pub after: Offset,
    pub gains: Comparison,
}

/// What the restored state allows, compared with the states after the left-out events.
pub struct Judgements {
    /// For the events that only lack proof.
    pub unproven: Judgement,
    /// For all left-out events, if the operator has abandoned any.
    pub abandoned: Option<Judgement>,
    /// The commands that the operator has abandoned, in their order.
    pub abandoned_commands: Vec<LeftOutCommand>,
}

impl Judgements {
    /// Returns the abandoned commands that the operator must repeat or decline, because their access would be back. An
    /// operator who abandons deletions wants the access to the deleted objects back, so that access does not count.
    pub fn abandoned_revocations(&self) -> impl Iterator<Item = &LeftOutCommand> {
        let is_any_access_back = self.abandoned.as_ref().is_some_and(Judgement::needs_operator);
        self.abandoned_commands.iter().filter(move |command| is_any_access_back && command.takes_access)
    }
}

pub struct Recovery {
    /// The last restored event.
    pub head: Head,
    /// The policy at `head`.
    pub policy: Policy,
    pub by_old_store: Option<Advance>,
    pub by_signed_head: Option<Advance>,
    /// Whether a signed head gives access, and the operator has not agreed to that head.
    pub needs_consent: bool,
    /// Whether the old store ends at `head`, and no source knows of anything later.
    pub is_complete: bool,
    /// Whether the operator leaves events out on purpose.
    pub is_deliberate: bool,
    pub remainder: Remainder,
    /// The last heads of the histories that are not restored.
    pub abandoned_heads: Vec<TrustedHead>,
    /// What the restored state allows in addition to the newest history that the operator has decided against.
    pub beyond_declined: Option<Comparison>,
    /// The restored events that concern secrets.
    pub(super) secret_events: Vec<StoredEvent>,
    pub(super) sources: Sources,
    restored: Path,
}

struct Folded {
    head: Head,
    policy: Policy,
    secret_events: Vec<StoredEvent>,
}

impl Sources {
    /// Decides what to restore. `backup_file` is the file of the verified backup.
    ///
    /// # Errors
    /// [`RecoveryError`].
    pub fn recover(
        mut self,
        backup_file: &mut (impl Read + Seek + Send),
        goal: &Goal,
        now: Timestamp,
    ) -> Result<Recovery, RecoveryError> {
        backup_file.rewind()?;
        self.look_into_backup(&mut BufReader::new(backup_file))?;
        let course = self.course(goal)?;
        self.require_followed(goal, &course.restored)?;
        let abandoned_heads = self.abandoned_heads(&course)?;
        self.require_time_in_history(goal, &course, &abandoned_heads)?;
        let is_deliberate = self.is_deliberate(goal, &course);
        let mut remainder = Remainder::new(&self, goal, &course.proof, &course.restored)?;
        match goal.until {
            Some(AsOf::Offset(offset)) if offset > remainder.last_seen && goal.earlier.is_none() => {
                return Err(RecoveryError::EndsAfterHistory {
                    last: remainder.last_seen,
                    abandoned: abandoned_heads,
                });
            }
            Some(until) => remainder.abandon_after(until),
            // A repeated run must not take over what the first run has abandoned, even if it lacks `--until`.
            None if is_deliberate && goal.earlier.is_some() => {
                remainder.want_no_more_than(course.restored.end.offset);
            }
            None => {}
        }

        let Course { proof, restored, signed_head } = &course;
        let mut folded = self.unfolded();
        self.fold(&mut folded, restored, proof.end(&self.spool, |witness| witness != Witness::OldStore))?;
        let by_old_store = self.advance(&mut folded, restored, proof.end(&self.spool, |_| true), now)?;
        let by_signed_head = self.advance(&mut folded, restored, signed_head.unwrap_or(restored.end), now)?;
        let lacks_consent =
            |it: &Advance| !it.gains.is_empty() && !goal.trusted_hashes.contains(&it.head.hash);
        let beyond_declined = self.beyond_declined(&course, &folded.policy, now)?;
        self.forget_keys_of_erased_users(&folded, &remainder);
        Ok(Recovery {
            needs_consent: by_signed_head.as_ref().is_some_and(lacks_consent),
            is_complete: self.is_complete(goal, &course, &remainder)?,
            beyond_declined,
            head: folded.head,
            policy: folded.policy,
            secret_events: folded.secret_events,
            by_old_store,
            by_signed_head,
            is_deliberate,
            remainder,
            abandoned_heads,
            restored: course.restored,
            sources: self,
        })
    }

    /// An erasure in another history does not count if the installation still had the user's key after that erasure.
    fn forget_keys_of_erased_users(&mut self, folded: &Folded, remainder: &Remainder) {
        let is_after_key_file = |event: &&StoredEvent| Some(event.recorded_at) >= self.key_file_made_at;
        let forked = remainder.forked_secret_events.iter().filter(is_after_key_file);
        let known = folded.secret_events.iter().chain(&remainder.later_secret_events).chain(forked);
        let ended: HashSet<Secret> = known.filter_map(secret_ended_by).collect();
        self.user_keys.retain(|user, _| !ended.contains(&Secret::UserKey(*user)));
    }

    /// An operator who corrects the time of an earlier restore means events that this earlier restore has abandoned.
    fn require_time_in_history(
        &self,
        goal: &Goal,
        course: &Course,
        abandoned: &[TrustedHead],
    ) -> Result<(), RecoveryError> {
        if !matches!(goal.until, Some(AsOf::Time(_)))
            || goal.earlier.is_some()
            || !course.proof.declined.is_empty()
        {
            return Ok(());
        }
        let end = course.restored.end;
        for head in abandoned {
            if self.spool.passes(&self.spool.trace(head.link)?, end)?
                && self.cut(head.link, goal.until)?.offset > end.offset
            {
                return Err(RecoveryError::EndsInAbandonedHistory {
                    last: end.offset,
                    abandoned: vec![head.clone()],
                });
            }
        }
        Ok(())
    }

    fn unfolded(&self) -> Folded {
        Folded {
            head: self.backup.contents.head,
            policy: self.backup.policy.clone(),
            secret_events: self.secret_events_in_backup.clone(),
        }
    }

    /// Applies the next whole commands of a path, as far as `proven` covers them.
    fn fold(&self, folded: &mut Folded, path: &Path, proven: Link) -> Result<(), RecoveryError> {
        let end = if proven.offset < path.end.offset { proven } else { path.end };
        let mut rest = self.spool.trace(self.cut(end, None)?)?;
        rest.pieces.iter_mut().for_each(|piece| piece.after = piece.after.max(folded.head.offset));
        let mut verifier = Verifier::between_commands(folded.head);
        for event in self.spool.along(&rest) {
            let event = event?;
            folded.head =
                verifier.next(&event).map_err(|fault| BackupError::from(StoreError::from(fault)))?;
            replay::apply(&mut folded.policy, &event)
                .map_err(|NotApplied { offset, why }| BackupError::Replay { offset, why })?;
            folded.secret_events.extend(Some(event).filter(concerns_secrets));
        }
        Ok(())
    }

    fn advance(
        &self,
        folded: &mut Folded,
        path: &Path,
        head: Link,
        now: Timestamp,
    ) -> Result<Option<Advance>, RecoveryError> {
        let before = folded.policy.clone();
        let after = folded.head.offset;
        self.fold(folded, path, head)?;
        if folded.head.offset == after {
            return Ok(None);
        }
        Ok(Some(Advance { head, after, gains: Comparison::new(&before, &folded.policy, now)? }))
    }

    fn beyond_declined(
        &self,
        course: &Course,
        restored: &Policy,
        now: Timestamp,
    ) -> Result<Option<Comparison>, RecoveryError> {
        let mut paths = course.proof.declined.iter().map(|traced| &traced.path);
        let Some(path) = paths.find(|path| self.spool.continues_backup(path)) else { return Ok(None) };
        let mut folded = self.unfolded();
        self.fold(&mut folded, path, self.spool.last_common(path, &course.restored)?)?;
        let common = folded.policy.clone();
        self.fold(&mut folded, path, path.end)?;
        Ok(Some(Comparison::across_fork(&common, &folded.policy, restored, now)?))
    }

    fn abandoned_heads(&self, course: &Course) -> io::Result<Vec<TrustedHead>> {
        let mut all: Vec<_> = course.proof.declined.iter().chain(&course.proof.abandoned).collect();
        all.retain(|traced| !traced.path.pieces.is_empty() || traced.head.witness == Witness::OldStore);
        all.sort_by_key(|traced| traced.head.link.offset);
        let mut heads = Vec::new();
        while let Some(last) = all.pop() {
            for earlier in std::mem::take(&mut all) {
                if !self.spool.passes(&last.path, earlier.head.link)? {
                    all.push(earlier);
                }
            }
            heads.push(last.head.clone());
        }
        Ok(heads)
    }

    fn is_deliberate(&self, goal: &Goal, course: &Course) -> bool {
        let Some(earlier) = &goal.earlier else {
            return goal.until.is_some() || !course.proof.declined.is_empty();
        };
        let mut at_fork = self.timelines.iter().filter(|timeline| fork_of(timeline) == earlier.fork());
        goal.until.is_some() || earlier.was_deliberate || at_fork.any(|timeline| timeline.is_deliberate)
    }

    fn is_complete(&self, goal: &Goal, course: &Course, remainder: &Remainder) -> io::Result<bool> {
        if let Some(earlier) = &goal.earlier {
            return Ok(!follows_lost_time(&earlier.record));
        }
        // Otherwise a later installation has replaced the old store, and nothing proves where that installation ended.
        let is_newest_timeline = match self.timelines.last() {
            Some(timeline) => self.spool.passes(&course.restored, start_of(timeline))?,
            None => true,
        };
        Ok(is_newest_timeline
            && self.old_store_head == Some(course.restored.end)
            && remainder.last_seen == course.restored.end.offset
            && remainder.contradicting_count == 0
            && course.proof.declined.is_empty())
    }
}

impl Recovery {
    pub const fn backup(&self) -> &Verified {
        &self.sources.backup
    }

    /// Decides again with the same sources.
    ///
    /// # Errors
    /// [`RecoveryError`].
    pub fn with_goal(
        self,
        backup_file: &mut (impl Read + Seek + Send),
        goal: &Goal,
        now: Timestamp,
    ) -> Result<Self, RecoveryError> {
        self.sources.recover(backup_file, goal, now)
    }

    /// Returns a user's key, unless a known event has erased the user.
    pub fn user_key(&self, user: UserId) -> Option<&UserKey> {
        self.sources.user_keys.get(&user)
    }

    /// Returns the texts that claim to be signed heads.
    pub fn signed_notes(&self) -> &[String] {
        &self.sources.signed_notes
    }

    /// Returns the segments and the whole backups that were passed over.
    pub fn bad_files(&self) -> &[BadFile] {
        &self.sources.bad_files.files
    }

    /// Returns what could not be read, each with the reason.
    pub fn unread(&self) -> Vec<String> {
        let Sources { bad_files, lost_files, unread, .. } = &self.sources;
        bad_files.files.iter().map(|file| &file.why).chain(lost_files).chain(unread).cloned().collect()
    }

    /// Forgets each key that does not fit its user's names. A damaged key file can have such a key, and so can a user
    /// who got a new key after the restored events.
    pub fn keep_fitting_keys(&mut self, fits: impl Fn(UserId, &UserKey, &SealedProfile) -> bool) {
        let policy = &self.policy;
        let profile_of = |user| policy.user(user).and_then(|account| account.profile);
        self.sources
            .user_keys
            .retain(|user, key| profile_of(*user).is_none_or(|names| fits(*user, key, names)));
    }

    /// Reads the proven events that follow the backup.
    pub fn events(&self) -> impl DoubleEndedIterator<Item = io::Result<StoredEvent>> {
        self.sources.spool.along(&self.restored)
    }

    /// Reads the events that are not restored, and the events that connect them with the files of the place.
    pub fn evidence(&self) -> impl Iterator<Item = io::Result<StoredEvent>> {
        self.sources.spool.as_found(&self.remainder.evidence)
    }

    /// Whether an event is restored. The answer is only known from the backup's last event on, and for trusted heads.
    ///
    /// # Errors
    /// If the collected events can't be read.
    pub fn has(&self, event: Link) -> io::Result<bool> {
        self.sources.spool.passes(&self.restored, event)
    }

    /// Whether no source knows of an event after the restored events.
    pub fn leaves_nothing_out(&self) -> bool {
        self.remainder.last_seen == self.head.offset
    }

    /// Whether events that contradict the restored log are newer than that log. Such events may be the true history.
    pub fn has_newer_rival(&self) -> bool {
        self.remainder.contradicting_until.is_some_and(|time| time > self.head.recorded_at)
    }

    /// Returns the secrets of the sources, except for those of a history that has forked off.
    pub(super) fn secrets(&self) -> io::Result<Vec<&Secrets>> {
        let spool = &self.sources.spool;
        let mut usable = Vec::new();
        for secrets in &self.sources.secrets {
            let path = spool.trace(Link { offset: secrets.head, hash: secrets.head_hash })?;
            if spool.relation(&self.restored, &path)? != Relation::Differs {
                usable.push(secrets);
            }
        }
        Ok(usable)
    }

    /// Decides the commands that repeat what these abandoned commands took away. `current` is as for [`Self::judge`].
    ///
    /// # Errors
    /// As [`Judgement::new`].
    pub fn repeat(
        &self,
        chosen: &[&LeftOutCommand],
        current: &Policy,
        now: Timestamp,
    ) -> Result<Repetition, ToolError> {
        Repetition::new(&self.policy, &self.remainder.left_out, chosen, current, now)
    }

    /// Judges the left-out events. `current` is the policy of the restored store.
    ///
    /// # Errors
    /// As [`Judgement::new`].
    pub fn judge(&self, current: &Policy, now: Timestamp) -> Result<Judgements, ToolError> {
        let remainder = &self.remainder;
        let wanted = LeftOut {
            restored: &self.policy,
            fork: self.head,
            current,
            events: remainder.unproven(),
            last_known: remainder.last_wanted.max(self.head.offset),
            only_lack_proof: true,
            now,
        };
        let unproven = Judgement::new(&wanted)?;
        let all = LeftOut {
            events: &remainder.left_out,
            last_known: remainder.last_known,
            only_lack_proof: false,
            ..wanted
        };
        let abandoned = (remainder.last_wanted < remainder.last_known).then(|| Judgement::new(&all));
        let abandoned_commands = commands_after(&all, remainder.last_wanted);
        Ok(Judgements { unproven, abandoned: abandoned.transpose()?, abandoned_commands })
    }
}
