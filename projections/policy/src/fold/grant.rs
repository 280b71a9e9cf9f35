//! Applies grant events.

use super::{Fold, FoldResult};
use crate::{
    FoldError, Policy,
    containers::index::{ContentIx, GrantIx, KeyIx, ObjectIx, RoleOrKeys, SubjectIx, UserOrGroup},
    state::{
        entries::GrantFlags,
        grants::{End, Grant, GrantFacts},
        objects::Node,
    },
};
use charter_events::{
    Actor, Content, Effect, GrantId, GrantIssued, GrantKeysRemoved, Pattern, Reach, Scope, SeededRole,
    Subject, Timestamp,
};

impl Fold<'_> {
    pub(super) fn grant_issued(&mut self, e: &GrantIssued) -> FoldResult {
        // Prefetch the slots of the grant's and the object's ids, so that their cache misses overlap with the lookup of
        // the subject below.
        self.policy.grants.ids.preload(e.grant.as_uuid());
        if let Scope::Object(object) = e.scope {
            self.policy.objects.ids.preload(object.as_uuid());
        }
        let subject = match e.subject {
            Subject::User(user) => SubjectIx::user(self.user(user)?),
            Subject::Group(group) => SubjectIx::group(self.group(group)?),
        };
        if let Some(grants) = self.policy.grant_list_of(subject) {
            grants.preload_end();
        }
        let scope = match e.scope {
            Scope::Global => ObjectIx::NONE,
            Scope::Object(object) => self.object(object)?,
        };
        self.check_terms(e, scope)?;
        let content = self.content(e)?;
        let reach = Reach { affects: e.affects, child_types: e.child_types };
        let timed = e.not_before.is_some() || e.expires_at.is_some();
        let mut flags = GrantFlags::new(e.effect, reach, timed);
        if subject.is_group() && self.actor_is_administrator() {
            flags = flags.marked_as_from_administrator();
        }
        let grant = Grant {
            subject,
            content,
            scope,
            flags,
            not_before: e.not_before.unwrap_or(Timestamp::MIN),
            expires_at: End::new(e.expires_at),
        };
        let policy = &mut *self.policy;
        let issued_by = policy.grants.intern_actor(&self.meta.actor).ok_or(FoldError::Full("actor"))?;
        let Some(ix) = policy.grants.ids.insert(e.grant.as_uuid()) else {
            return Err(self.already_exists("grant", &e.grant));
        };
        policy.grants.hot.push(grant);
        policy.grants.facts.push(GrantFacts {
            issued_at: self.meta.recorded_at,
            changed_at: self.meta.offset,
            issued_by,
        });
        policy.add_to_indexes(GrantIx(ix), &grant);
        policy.set_owner_grant(GrantIx(ix), &grant);
        Ok(())
    }

    /// Modules and the control plane count as administrators here, because they hold every permission.
    pub(super) fn actor_is_administrator(&self) -> bool {
        match &self.meta.actor {
            Actor::User(user) | Actor::Service(user) => {
                self.policy.is_administrator(*user, self.meta.recorded_at)
            }
            Actor::Module(_) | Actor::System => true,
        }
    }

    fn check_terms(&self, e: &GrantIssued, scope: ObjectIx) -> FoldResult {
        let reach = Reach { affects: e.affects, child_types: e.child_types };
        let on_folder = self.policy.objects.node(scope).is_some_and(Node::is_container);
        if !reach.is_valid() || (!on_folder && reach != Reach::ALL) {
            return Err(self.contradiction(&e.grant, "the reach is not valid there"));
        }
        if matches!((e.not_before, e.expires_at), (Some(begin), Some(end)) if begin >= end) {
            return Err(self.contradiction(&e.grant, "it ends before it starts"));
        }
        if e.effect == Effect::Deny && matches!(e.content, Content::Role(_)) {
            return Err(self.contradiction(&e.grant, "a deny takes permission keys only"));
        }
        Ok(())
    }

    fn content(&mut self, e: &GrantIssued) -> Result<ContentIx, FoldError> {
        match &e.content {
            Content::Role(role) => {
                let ix = self.role(*role)?;
                if !self.policy.roles.get(ix).is_some_and(|facts| facts.scope.allows(e.scope)) {
                    return Err(self.contradiction(&e.grant, "the role's scope does not allow it there"));
                }
                Ok(ContentIx::new(RoleOrKeys::Role(ix)))
            }
            Content::Keys(keys) => {
                let keys = keys.iter().map(|key| self.registered_key(key)).collect::<Result<Vec<_>, _>>()?;
                self.keys_content(&e.grant, keys)
            }
        }
    }

    fn keys_content(&mut self, grant: &GrantId, mut keys: Vec<KeyIx>) -> Result<ContentIx, FoldError> {
        keys.sort_unstable();
        keys.dedup();
        match keys.as_slice() {
            [] => Err(self.contradiction(grant, "it contains no permissions")),
            [key] => Ok(ContentIx::new(RoleOrKeys::Key(*key))),
            keys => {
                let set = self.policy.catalog.key_set(keys).ok_or(FoldError::Full("key set"))?;
                Ok(ContentIx::new(RoleOrKeys::Keys(set)))
            }
        }
    }

    fn existing_grant(&self, id: GrantId) -> Result<(GrantIx, Grant), FoldError> {
        let ix = self.policy.grants.ids.get(id.as_uuid()).map(GrantIx);
        ix.and_then(|ix| Some((ix, *self.policy.grants.get(ix)?))).ok_or_else(|| self.missing("grant", &id))
    }

    pub(super) fn grant_removed(&mut self, id: GrantId) -> FoldResult {
        let (ix, grant) = self.existing_grant(id)?;
        let policy = &mut *self.policy;
        policy.remove_from_indexes(ix, &grant);
        policy.grants.remove(ix);
        policy.origins.remove_grant(ix);
        if let Some(facts) = policy.objects.get_mut(grant.scope)
            && facts.owner_grant == ix
        {
            facts.owner_grant = GrantIx::NONE;
        }
        Ok(())
    }

    pub(super) fn grant_expired(&mut self, id: GrantId) -> FoldResult {
        let (_, grant) = self.existing_grant(id)?;
        if grant.expires_at.is_after(self.meta.recorded_at) {
            return Err(self.contradiction(&id, "its end has not passed"));
        }
        self.grant_removed(id)
    }

    pub(super) fn grant_keys_removed(&mut self, e: &GrantKeysRemoved) -> FoldResult {
        let (ix, grant) = self.existing_grant(e.grant)?;
        let mut keys = self.policy.keys_of(grant.content);
        for key in &e.keys {
            let removed = self.policy.catalog.key(key.as_str());
            let position = removed.and_then(|removed| keys.iter().position(|held| *held == removed));
            let Some(position) = position else {
                return Err(self.contradiction(&e.grant, "it lacks what is removed"));
            };
            keys.swap_remove(position);
        }
        let content = self.keys_content(&e.grant, keys)?;
        let policy = &mut *self.policy;
        policy.remove_from_indexes(ix, &grant);
        let changed = Grant { content, ..grant };
        policy.add_to_indexes(ix, &changed);
        if let Some(hot) = policy.grants.hot.get_mut(ix.as_usize()) {
            *hot = changed;
        }
        if let Some(facts) = policy.grants.facts.get_mut(ix.as_usize()) {
            policy.origins.keep_for_grant(ix, facts.changed_at);
            facts.changed_at = self.meta.offset;
        }
        Ok(())
    }
}

impl Policy {
    /// Returns the literal keys of a content; none for a role.
    pub(crate) fn keys_of(&self, content: ContentIx) -> Vec<KeyIx> {
        match content.unpack() {
            RoleOrKeys::Role(_) => Vec::new(),
            RoleOrKeys::Key(key) => vec![key],
            RoleOrKeys::Keys(set) => {
                self.catalog.sets.get(set.as_usize()).map_or_else(Vec::new, |keys| keys.to_vec())
            }
        }
    }

    /// Returns a content as patterns, in byte order.
    pub(crate) fn patterns_of(&self, content: ContentIx) -> Vec<Pattern> {
        if let RoleOrKeys::Role(role) = content.unpack() {
            return self.roles.get(role).map_or_else(Vec::new, |facts| facts.permissions.to_vec());
        }
        let texts = self.keys_of(content).into_iter().filter_map(|key| self.catalog.key_text(key).cloned());
        let mut patterns: Vec<Pattern> = texts.map(Pattern::from).collect();
        patterns.sort_unstable();
        patterns
    }

    /// Whether a grant gives the seeded owner role.
    fn is_of_owner_role(&self, grant: &Grant) -> bool {
        let RoleOrKeys::Role(role) = grant.content.unpack() else { return false };
        self.roles.seeded.get(&SeededRole::Owner) == Some(&role)
    }

    /// Records a grant as its object's owner grant, if it is that.
    fn set_owner_grant(&mut self, ix: GrantIx, grant: &Grant) {
        let UserOrGroup::User(user) = grant.subject.unpack() else { return };
        if self.is_of_owner_role(grant)
            && let Some(facts) = self.objects.get_mut(grant.scope)
            && facts.owner == user
        {
            facts.owner_grant = ix;
        }
    }

    /// Looks for the owner grant of an object after its owner changed: it may have been issued just before.
    pub(crate) fn refresh_owner_grant(&mut self, object: ObjectIx) {
        let Some(owner) = self.objects.get(object).and_then(|facts| facts.owner.to_option()) else { return };
        let Some(node) = self.objects.node(object) else { return };
        let found = node
            .entries
            .addressed_to(SubjectIx::user(owner))
            .map(|entry| entry.grant)
            .find(|ix| self.grants.get(*ix).is_some_and(|grant| self.is_of_owner_role(grant)));
        if let Some(facts) = self.objects.get_mut(object) {
            facts.owner_grant = found.unwrap_or(GrantIx::NONE);
        }
    }
}
