//! Verifies the signed heads from NATS, and finds the head that proves the most.

use super::{
    Goal, RecoveryError, Sources,
    chains::{Chains, Link, Path},
    proof::Proof,
};
use charter_transparency::{SignedHead, VerifierKey};
use std::io;

impl Sources {
    /// Returns the heads that were signed with the key of the last trusted event. A key that only an unproven event
    /// names proves nothing, and a key proves nothing from the event on that is known to replace it.
    pub(super) fn verified_heads(&self, trusted: &Path) -> io::Result<Vec<Link>> {
        let mut proven = Vec::new();
        for rotation in &self.rotations {
            if self.spool.passes(trusted, rotation.link)? {
                proven.push(rotation);
            }
        }
        let newest = proven.into_iter().max_by_key(|rotation| rotation.link.offset);
        let text = newest.map(|rotation| &rotation.new_key).or(self.backup.verifier_key.as_ref());
        let Some(key) = text.and_then(|text| text.parse::<VerifierKey>().ok()) else { return Ok(Vec::new()) };
        let replacements = self.rotations.iter().filter(|rotation| Some(&rotation.replaced_key) == text);
        let replaced_at = replacements.map(|rotation| rotation.link.offset).min();
        let heads = self.signed_notes.iter().filter_map(|note| SignedHead::verified(note, &key).ok());
        Ok(heads
            .filter(|head| head.log_id == self.backup.contents.head.log_id)
            .filter(|head| replaced_at.is_none_or(|offset| head.offset < offset))
            .map(|head| Link { offset: head.offset, hash: head.hash })
            .collect())
    }

    /// Refuses a signed head that the operator has named, and that the restored events don't lead to.
    pub(super) fn require_followed(&self, goal: &Goal, restored: &Path) -> Result<(), RecoveryError> {
        for head in
            self.verified_heads(restored)?.into_iter().filter(|head| goal.trusted_hashes.contains(&head.hash))
        {
            let is_cut_short =
                goal.until.is_some() && self.spool.passes(&self.spool.trace(head)?, restored.end)?;
            if head.offset > self.spool.base().offset
                && !is_cut_short
                && !self.spool.passes(restored, head)?
            {
                return Err(RecoveryError::HeadNotFollowed { head, last: restored.end.offset });
            }
        }
        Ok(())
    }

    /// Returns the head that the operator trusts, or else the last head, among those that continue the history.
    pub(super) fn best_signed_head(
        &self,
        heads: &[Link],
        proof: &Proof,
        goal: &Goal,
    ) -> io::Result<Option<Link>> {
        let mut usable = Vec::new();
        for &head in heads {
            let path = self.spool.trace(head)?;
            if self.spool.continues_backup(&path) && proof.contradiction(&self.spool, &path)?.is_none() {
                usable.push(head);
            }
        }
        let trusted_end = proof.end(&self.spool, |_| true);
        usable.retain(|head| head.offset > trusted_end.offset && !goal.ignores_signed_heads);
        Ok(usable.into_iter().max_by_key(|head| (goal.trusted_hashes.contains(&head.hash), head.offset)))
    }
}
