//! Builds a policy without objects and grants from the head of a snapshot. Its indexes are rebuilt by the code that the
//! fold uses.

use super::{
    DUPLICATE_ID, UNKNOWN_REFERENCE,
    records::{GroupRecord, Head, KeyRecord, RoleRecord, TypeRecord, UserRecord},
};
use crate::{
    Policy, SnapshotError,
    containers::{
        index::{GroupIx, RoleIx, UserIx},
        persistent_set::PersistentSet,
    },
    recent_changes::RecentChanges,
    state::{
        catalog::Registration,
        credentials::TokenFacts,
        roles::RoleFacts,
        users::{GroupFacts, UserFacts},
    },
    state::{name_history::NameHistory, origins::Origins},
};
use charter_events::{SessionId, TokenId};
use uuid::Uuid;

type ReadResult = Result<(), SnapshotError>;

impl Head {
    pub(super) fn into_policy(self) -> Result<Policy, SnapshotError> {
        let mut policy = Policy {
            version: self.version,
            recorded_at: self.recorded_at,
            installation: self.installation,
            features: self.features,
            ceilings: self.ceilings,
            escalations: self.escalations,
            skipped: std::sync::Arc::new(self.skipped.into_iter().collect()),
            clock_corrections: std::sync::Arc::new(self.clock_corrections),
            backups: std::sync::Arc::new(self.backups),
            log: std::sync::Arc::new(self.log),
            recent_changes: RecentChanges::after(self.version),
            origins: Origins {
                memberships: set_of(self.origins_of_memberships),
                eligibilities: set_of(self.origins_of_eligibilities),
                changed_grants: set_of(self.origins_of_changed_grants),
            },
            name_history: NameHistory(set_of(self.name_history)),
            ..Policy::default()
        };
        keys(&mut policy, self.keys)?;
        types(&mut policy, self.types)?;
        policy.catalog.container_types.registered = self.container_types.into_iter().collect();
        policy.catalog.revisions = self.revisions.into_iter().collect();
        for set in &self.sets {
            policy.catalog.key_set(set).ok_or(DUPLICATE_ID)?;
        }
        roles(&mut policy, self.roles)?;
        users(&mut policy, self.users)?;
        groups(&mut policy, self.groups)?;
        for actor in self.actors {
            policy.grants.intern_actor(&actor.into_actor()).ok_or(DUPLICATE_ID)?;
        }
        for token in self.tokens {
            let facts = TokenFacts {
                user: token.user,
                name: token.name,
                expires_at: token.expires_at,
                mask: token.mask.map(Into::into),
                issued_at: token.issued_at,
                made_by: token.made_by,
                renewed_at: token.renewed_at,
                is_kept: token.is_kept,
            };
            policy.credentials.insert_token(TokenId::new(Uuid::from_u128(token.id)), facts);
        }
        for (session, user, expires_at) in self.ended_sessions {
            let session = SessionId::new(Uuid::from_u128(session));
            policy.credentials.end_session(session, user, expires_at);
        }
        Ok(policy)
    }
}

fn keys(policy: &mut Policy, records: Vec<KeyRecord>) -> ReadResult {
    for record in records {
        let ix = policy.catalog.intern(&record.key).ok_or(DUPLICATE_ID)?;
        if let Some((description, object_types, deprecated)) = record.registration {
            let registration = Registration { description, object_types: object_types.into(), deprecated };
            policy.catalog.set_registration(ix, Some(registration));
        }
    }
    Ok(())
}

fn types(policy: &mut Policy, records: Vec<TypeRecord>) -> ReadResult {
    for record in records {
        let definition = record.definition.map(|given| given.into_definition(record.name.clone()));
        policy.catalog.set_type(&record.name, definition).ok_or(DUPLICATE_ID)?;
    }
    Ok(())
}

fn roles(policy: &mut Policy, records: Vec<(u128, Option<RoleRecord>)>) -> ReadResult {
    for (id, record) in records {
        let ix = RoleIx(policy.roles.ids.insert(Uuid::from_u128(id)).ok_or(DUPLICATE_ID)?);
        policy.roles.grants.push(PersistentSet::default());
        let Some(record) = record else {
            policy.roles.facts.push(None);
            continue;
        };
        policy.roles.slugs.insert(record.slug.clone(), ix);
        if let Some(seeded) = record.seeded {
            policy.roles.seeded.insert(seeded, ix);
        }
        policy.roles.facts.push(Some(RoleFacts {
            slug: record.slug,
            name: record.name,
            scope: record.scope,
            permissions: record.permissions.clone().into(),
            seeded: record.seeded,
            changed_at: record.changed_at,
        }));
        policy.roles.content_changed(ix, &record.permissions, &mut policy.catalog);
    }
    Ok(())
}

fn users(policy: &mut Policy, records: Vec<(u128, UserRecord)>) -> ReadResult {
    for (id, record) in records {
        let ix = UserIx(policy.users.ids.insert(Uuid::from_u128(id)).ok_or(DUPLICATE_ID)?);
        let profile = record.profile.map(super::records::ProfileRecord::into_profile);
        if let Some(profile) = &profile {
            let claimed = policy.users.claim_tags(ix, profile);
            claimed.map_err(|_| SnapshotError::Contradiction("two users have the same name"))?;
        }
        policy.users.push(UserFacts {
            kind: record.kind,
            status: record.status,
            profile,
            has_password: record.has_password,
            erase_at: record.erase_at,
            before_deletion: record.before_deletion,
            changed_at: record.changed_at,
            created_at: record.created_at,
            sessions_ended: record.sessions_ended,
            openers: record.openers,
            suspension: record.suspension,
            has_given_external_id: record.has_given_external_id,
        });
    }
    Ok(())
}

fn groups(policy: &mut Policy, records: Vec<(u128, Option<GroupRecord>)>) -> ReadResult {
    for (id, record) in records {
        let ix = GroupIx(policy.groups.ids.insert(Uuid::from_u128(id)).ok_or(DUPLICATE_ID)?);
        let Some(record) = record else {
            policy.groups.push(None);
            continue;
        };
        if record.built_in.is_none() {
            policy.groups.slugs.insert(record.slug.clone(), ix);
        }
        let GroupRecord { slug, name, external_id, built_in, created_by, changed_at, members } = record;
        let facts = GroupFacts { slug, name, external_id, built_in, created_by, changed_at };
        policy.groups.push(Some(facts));
        for user in members {
            if policy.users.get(user).is_none() || !policy.set_membership(ix, user, true) {
                return Err(UNKNOWN_REFERENCE);
            }
        }
    }
    Ok(())
}

/// A snapshot has its sets in order, so sorting costs one pass.
fn set_of<T: Copy + Ord + Default>(mut values: Vec<T>) -> PersistentSet<T> {
    values.sort_unstable();
    values.dedup();
    PersistentSet::from_sorted(values)
}
