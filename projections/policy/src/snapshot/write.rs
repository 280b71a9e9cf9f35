//! Converts a policy to the records.

use super::{
    grant_record::GrantRecord,
    records::{
        ActorRecord, DefinitionRecord, GroupRecord, Head, KeyRecord, ObjectRecord, ProfileRecord, RoleRecord,
        TokenRecord, TypeRecord, UserRecord,
    },
};
use crate::{
    Policy,
    containers::{
        index::{GroupIx, RoleIx, UserIx},
        intern::Interner,
        persistent_set::PersistentSet,
    },
    state::objects::{Node, ObjectFacts},
};
use charter_events::{Actor, ExternalId};
use uuid::Uuid;

/// Returns one record for each id that was ever interned.
fn records_of<T>(ids: &Interner, record: impl Fn(u32) -> T) -> Vec<(u128, T)> {
    (0..ids.len() as u32).map(|ix| (ids.id(ix).as_u128(), record(ix))).collect()
}

impl Head {
    pub(super) fn of(policy: &Policy) -> Self {
        let actor = |actor: &Option<Actor>| ActorRecord::of(actor.as_ref().unwrap_or(&Actor::System));
        Self {
            version: policy.version,
            skipped: policy.skipped.iter().cloned().collect(),
            clock_corrections: policy.clock_corrections.to_vec(),
            backups: (*policy.backups).clone(),
            log: (*policy.log).clone(),
            recorded_at: policy.recorded_at,
            installation: policy.installation.clone(),
            features: policy.features.clone(),
            ceilings: policy.ceilings.clone(),
            origins_of_memberships: policy.origins.memberships.iter().collect(),
            origins_of_changed_grants: policy.origins.changed_grants.iter().collect(),
            origins_of_eligibilities: policy.origins.eligibilities.iter().collect(),
            name_history: policy.name_history.0.iter().collect(),
            escalations: policy.escalations.clone(),
            keys: keys(policy),
            types: types(policy),
            container_types: policy.catalog.container_types.registered.iter().cloned().collect(),
            revisions: policy
                .catalog
                .revisions
                .iter()
                .map(|(name, number)| (name.clone(), *number))
                .collect(),
            sets: policy.catalog.sets.iter().map(|set| set.to_vec()).collect(),
            roles: records_of(&policy.roles.ids, |ix| role(policy, RoleIx(ix))),
            users: records_of(&policy.users.ids, |ix| user(policy, UserIx(ix)))
                .into_iter()
                .filter_map(|(id, record)| Some((id, record?)))
                .collect(),
            groups: records_of(&policy.groups.ids, |ix| group(policy, GroupIx(ix))),
            actors: policy.grants.actors.iter().map(actor).collect(),
            tokens: tokens(policy),
            ended_sessions: policy
                .credentials
                .ended
                .iter()
                .map(|(session, (user, expires_at))| (session.as_uuid().as_u128(), *user, *expires_at))
                .collect(),
        }
    }
}

fn keys(policy: &Policy) -> Vec<KeyRecord> {
    let facts = policy.catalog.facts.iter().flatten();
    facts
        .map(|facts| KeyRecord {
            key: facts.key.clone(),
            registration: facts.registration.as_ref().map(|registration| {
                let types = registration.object_types.to_vec();
                (registration.description.clone(), types, registration.deprecated)
            }),
        })
        .collect()
}

fn types(policy: &Policy) -> Vec<TypeRecord> {
    let types = policy.catalog.types.iter();
    types
        .map(|facts| TypeRecord {
            name: facts.name.clone(),
            definition: facts
                .definition
                .as_ref()
                .map(|(given, namespace)| DefinitionRecord::of(given, namespace)),
        })
        .collect()
}

fn role(policy: &Policy, ix: RoleIx) -> Option<RoleRecord> {
    policy.roles.get(ix).map(|facts| RoleRecord {
        slug: facts.slug.clone(),
        name: facts.name.clone(),
        scope: facts.scope,
        permissions: facts.permissions.to_vec(),
        seeded: facts.seeded,
        changed_at: facts.changed_at,
    })
}

fn user(policy: &Policy, ix: UserIx) -> Option<UserRecord> {
    policy.users.get(ix).map(|facts| UserRecord {
        kind: facts.kind,
        status: facts.status,
        profile: facts.profile.as_ref().map(ProfileRecord::of),
        has_password: facts.has_password,
        erase_at: facts.erase_at,
        before_deletion: facts.before_deletion,
        changed_at: facts.changed_at,
        created_at: facts.created_at,
        sessions_ended: facts.sessions_ended,
        openers: facts.openers.clone(),
        suspension: facts.suspension,
        has_given_external_id: facts.has_given_external_id,
    })
}

fn group(policy: &Policy, ix: GroupIx) -> Option<GroupRecord> {
    policy.groups.get(ix).map(|facts| GroupRecord {
        slug: facts.slug.clone(),
        name: facts.name.clone(),
        external_id: facts.external_id.clone(),
        built_in: facts.built_in.clone(),
        created_by: facts.created_by,
        changed_at: facts.changed_at,
        members: policy.groups.members(ix).into_iter().flat_map(PersistentSet::iter).collect(),
    })
}

/// Returns the ids of the existing items.
pub(super) fn ids(ids: &Interner) -> impl Iterator<Item = u128> {
    ids.iter().map(Uuid::as_u128)
}

/// Returns one record for each existing object.
pub(super) fn objects(policy: &Policy) -> impl Iterator<Item = ObjectRecord<'_>> {
    let both = policy.objects.nodes.iter().zip(policy.objects.facts.iter());
    both.filter_map(|(node, facts)| object(node, facts.as_ref()?))
}

fn object<'a>(node: &Node, facts: &'a ObjectFacts) -> Option<ObjectRecord<'a>> {
    node.exists().then(|| ObjectRecord {
        type_ix: node.type_ix,
        parent: node.parent,
        is_container: node.is_container(),
        inherits: node.inherits,
        name: facts.name.as_str(),
        external_id: facts.external_id.as_ref().map(ExternalId::as_str),
        owner: facts.owner,
        owner_grant: facts.owner_grant,
        created_at: facts.created_at,
        changed_at: facts.changed_at,
    })
}

/// Returns one record for each existing grant.
pub(super) fn grants(policy: &Policy) -> impl Iterator<Item = GrantRecord> {
    let both = policy.grants.hot.iter().zip(policy.grants.facts.iter());
    both.map(|(grant, facts)| GrantRecord {
        subject: grant.subject.0,
        content: grant.content,
        scope: grant.scope,
        flags: grant.flags.0,
        not_before: Policy::begin(grant),
        expires_at: grant.expires_at.time(),
        issued_at: facts.issued_at,
        changed_at: facts.changed_at,
        issued_by: facts.issued_by,
    })
}

fn tokens(policy: &Policy) -> Vec<TokenRecord> {
    let tokens = policy.credentials.tokens.iter();
    tokens
        .map(|(id, facts)| TokenRecord {
            id: id.as_uuid().as_u128(),
            user: facts.user,
            name: facts.name.clone(),
            expires_at: facts.expires_at,
            mask: facts.mask.as_ref().map(|mask| mask.to_vec()),
            issued_at: facts.issued_at,
            made_by: facts.made_by,
            renewed_at: facts.renewed_at,
            is_kept: facts.is_kept,
        })
        .collect()
}
