//! The removal of an allow on an object takes away what it names, also from the subject's other shares of that object.
//! Otherwise the removal would succeed, and the subject would keep the access.
//!
//! This runs after all items, and leaves alone the shares that the same request states. So a request that replaces a
//! share by a wider share can be repeated.

use super::{goal::Goal, grants::is_share, staged::StagedChanges};
use crate::{
    IssueGrant,
    item_result::ItemResult,
    refusal::{Code, Refusal},
};
use charter_events::{Content, Effect, GrantId, Reach};
use charter_policy::{ContentView, GrantView, Policy};

impl StagedChanges<'_, '_> {
    /// `results` has the result of each item, and is corrected where a removal has now taken something away.
    pub(super) fn take_from_other_shares(
        &mut self,
        items: &[Goal],
        results: &mut [ItemResult],
    ) -> Result<(), Refusal> {
        let mut stated = None;
        for (index, (item, result)) in items.iter().zip(results).enumerate() {
            let Goal::NoGrant(removal) = item else { continue };
            if removal.effect == Effect::Deny || removal.scope.is_none() || removal.spares_other_shares {
                continue;
            }
            let subject = self.names().subject_to_revoke(&removal.subject);
            let named = IssueGrant { subject, ..self.names().issue_of(removal) };
            let policy = self.policy();
            let shares: Vec<GrantId> = policy
                .grants_at_for(named.scope, subject)
                .filter(|grant| is_share(policy, grant) && !grant.has_ended(self.ctx.now))
                .filter(|grant| removal.reach == Reach::ALL || grant.reach == removal.reach)
                .filter(|grant| gives_any_of(policy, grant, &named.content))
                .filter(|grant| !is_among(grant, stated.get_or_insert_with(|| self.grants_stated_by(items))))
                .map(|grant| grant.id)
                .collect();
            for share in shares {
                self.take_from_share(share, &named).map_err(|refusal| refusal.at_item(Some(index)))?;
                *result = ItemResult::gone(true);
            }
        }
        Ok(())
    }

    fn grants_stated_by(&self, items: &[Goal]) -> Vec<IssueGrant> {
        let stated_by = |item: &Goal| match item {
            Goal::Grant(grant) => Some(self.names().issue_of(grant)),
            Goal::Access(access) => Some(self.names().issue_of(&access.to_grant())),
            _ => None,
        };
        items.iter().filter_map(stated_by).collect()
    }

    /// Replaces a share by a grant of its remaining permissions, with the same times and reach. The guards judge that
    /// grant like any other, so the removal fails for a caller who could not issue it.
    fn take_from_share(&mut self, share: GrantId, named: &IssueGrant) -> Result<(), Refusal> {
        let Some(grant) = self.policy().grant(share) else { return Ok(()) };
        let remaining = match (&grant.content, &named.content) {
            (ContentView::Keys(keys), Content::Keys(taken)) => {
                keys.iter().copied().filter(|key| !taken.contains(key)).cloned().collect()
            }
            (ContentView::Role(_), Content::Keys(_)) => {
                let detail = "the subject has a role on this object that gives one of these permissions: remove \
                              that role, or replace it with another role";
                return Err(Refusal::for_field(Code::InvalidState, "keys", detail));
            }
            (_, Content::Role(_)) => Vec::new(),
        };
        if !remaining.is_empty() {
            let remainder = IssueGrant {
                content: Content::Keys(remaining),
                not_before: grant.not_before,
                expires_at: grant.expires_at,
                affects: grant.reach.affects,
                child_types: grant.reach.child_types,
                ..named.clone()
            };
            match self.send(remainder) {
                Err(refusal) if refusal.code != Code::AlreadyGranted => return Err(refusal),
                Ok(_) | Err(_) => {}
            }
        }
        self.revoke(vec![share])
    }
}

/// A role is taken only from grants of that role, because a subject may have several roles that overlap.
fn gives_any_of(policy: &Policy, grant: &GrantView<'_>, named: &Content) -> bool {
    match named {
        Content::Role(role) => matches!(grant.content, ContentView::Role(granted) if granted == *role),
        Content::Keys(keys) => {
            policy.grant_content(grant.id).iter().any(|pattern| keys.iter().any(|key| pattern.matches(key)))
        }
    }
}

fn is_among(grant: &GrantView<'_>, stated: &[IssueGrant]) -> bool {
    stated.iter().any(|issue| {
        issue.subject == grant.subject
            && issue.scope == grant.scope
            && issue.has_terms_of(grant, &issue.content)
    })
}
