//! Reads the objects and grants of a snapshot and builds their indexes. There may be millions, so they are decoded into
//! the pages that the policy keeps, and each index is built at once.

use super::{
    DUPLICATE_ID, UNKNOWN_REFERENCE,
    blocks::{BlockReader, take_bytes},
    codec_error,
    gaps::{Indexes, read_deleted_ids},
    grant_record::GrantRecord,
    in_parallel,
    records::ObjectRecord,
};
use crate::{
    Policy, SnapshotError,
    containers::{
        index::{GrantIx, ObjectIx, RoleOrKeys, SubjectIx, UserOrGroup},
        intern::{Ids, Interner},
        persistent_set::PersistentSet,
        persistent_vec::PersistentVec,
    },
    state::{
        ancestry::Ancestry,
        entries::{Entries, GrantFlags, SubjectGrant},
        grants::{End, Grant, GrantFacts, GrantFactsList, GrantList},
        objects::{Node, NodeKind, NodeList, ObjectFacts, ObjectFactsList, Objects},
    },
};
use charter_events::Timestamp;
use uuid::Uuid;

const WRONG_COUNT: SnapshotError = SnapshotError::Contradiction("there are not as many indexes as records");

/// Objects and grants, indexed only by their ids.
#[derive(Default)]
pub(super) struct Lists {
    object_ids: Interner,
    deleted_ids: PersistentSet<u128>,
    nodes: NodeList,
    object_facts: ObjectFactsList,
    grant_ids: Interner,
    grants: GrantList,
    grant_facts: GrantFactsList,
}

impl Lists {
    pub(super) fn read(blocks: &mut BlockReader<'_>) -> Result<Self, SnapshotError> {
        let objects = Indexes::read(blocks)?;
        let grants = Indexes::read(blocks)?;
        let object_ids = read_ids(blocks, &objects)?;
        let grant_ids = read_ids(blocks, &grants)?;
        let intern = || Interner::from_ids(object_ids).zip(Interner::from_ids(grant_ids)).ok_or(DUPLICATE_ID);
        let read_records = || Self::read_records(blocks, &objects, &grants);
        let ((object_ids, grant_ids), lists) = in_parallel(intern, read_records)?;
        if object_ids.len() != object_ids.count() + lists.deleted_ids.len() {
            return Err(WRONG_COUNT);
        }
        Ok(Self { object_ids, grant_ids, ..lists })
    }

    fn read_records(
        blocks: &mut BlockReader<'_>,
        object_indexes: &Indexes,
        grant_indexes: &Indexes,
    ) -> Result<Self, SnapshotError> {
        let deleted_ids = read_deleted_ids(blocks)?;
        let mut nodes = object_indexes.builder();
        let mut all_object_facts = object_indexes.builder();
        while let Some(records) = blocks.records::<ObjectRecord<'_>>()? {
            for record in &records {
                let Some(facts) = object_facts(record) else {
                    return Err(codec_error("an object's name or external id is invalid"));
                };
                nodes.push(node(record));
                all_object_facts.push(Some(facts));
            }
        }
        let mut grants = grant_indexes.builder();
        let mut grant_facts = grant_indexes.builder();
        blocks.list_with(GrantRecord::take_from, |records| {
            for record in records {
                let GrantRecord { issued_at, changed_at, issued_by, .. } = *record;
                grants.push(grant(record));
                grant_facts.push(GrantFacts { issued_at, changed_at, issued_by });
            }
        })?;
        Ok(Self {
            deleted_ids,
            nodes: nodes.finish().ok_or(WRONG_COUNT)?,
            object_facts: all_object_facts.finish().ok_or(WRONG_COUNT)?,
            grants: grants.finish().ok_or(WRONG_COUNT)?,
            grant_facts: grant_facts.finish().ok_or(WRONG_COUNT)?,
            ..Self::default()
        })
    }

    /// Completes a policy that has everything else.
    pub(super) fn add_to(self, policy: &mut Policy) -> Result<(), SnapshotError> {
        let Self { object_ids, deleted_ids, nodes, object_facts, grant_ids, grants, grant_facts } = self;
        let users = policy.users.ids.len();
        let groups = policy.groups.ids.len();
        let roles = policy.roles.ids.len();
        let by_subject_and_role = || {
            let mut of_users = grants_by_subject(&grants, users, groups).ok_or(UNKNOWN_REFERENCE)?;
            let of_groups = of_users.split_off(users);
            let of_roles = grants_by_role(&grants, roles).ok_or(UNKNOWN_REFERENCE)?;
            Ok((sets(of_users), sets(of_groups), sets(of_roles)))
        };
        let others = || {
            policy.objects = Objects::from_lists(object_ids, deleted_ids, nodes, object_facts);
            if !is_tree(&policy.objects) {
                return Err(SnapshotError::Contradiction("the folders are not a tree"));
            }
            index_objects(policy).and_then(|()| index_grants(policy, &grants)).ok_or(UNKNOWN_REFERENCE)
        };
        let (indexes, ()) = in_parallel(by_subject_and_role, others)?;
        (policy.users.grants, policy.groups.grants, policy.roles.grants) = indexes;
        policy.grants.ids = grant_ids;
        policy.grants.hot = grants;
        policy.grants.facts = grant_facts;
        Ok(())
    }
}

fn read_ids(blocks: &mut BlockReader<'_>, indexes: &Indexes) -> Result<Ids, SnapshotError> {
    let mut ids = indexes.builder();
    let take = |bytes: &mut &[u8]| take_bytes(bytes).map(u128::from_le_bytes).map(Uuid::from_u128);
    blocks.list_with(take, |some| some.iter().for_each(|id| ids.push(*id)))?;
    ids.finish().ok_or(WRONG_COUNT)
}

fn node(record: &ObjectRecord<'_>) -> Node {
    Node {
        parent: record.parent,
        type_ix: record.type_ix,
        kind: NodeKind::existing(record.is_container),
        inherits: record.inherits,
        entries: Entries::default(),
    }
}

/// Returns `None` if the name or the external id is invalid.
#[inline]
fn object_facts(record: &ObjectRecord<'_>) -> Option<ObjectFacts> {
    Some(ObjectFacts {
        name: record.name.parse().ok()?,
        external_id: match record.external_id {
            Some(text) => Some(text.parse().ok()?),
            None => None,
        },
        owner: record.owner,
        owner_grant: record.owner_grant,
        created_at: record.created_at,
        changed_at: record.changed_at,
    })
}

fn grant(record: &GrantRecord) -> Grant {
    Grant {
        subject: SubjectIx(record.subject),
        content: record.content,
        scope: record.scope,
        flags: GrantFlags(record.flags),
        not_before: record.not_before.unwrap_or(Timestamp::MIN),
        expires_at: End::new(record.expires_at),
    }
}

/// Whether every object is reached from the top through folders. Queries would never leave a cycle of parents.
fn is_tree(objects: &Objects) -> bool {
    let mut reached = 0;
    let mut folders = vec![ObjectIx::NONE];
    while let Some(folder) = folders.pop() {
        for child in objects.contents(folder) {
            reached += 1;
            if objects.node(child).is_some_and(Node::is_container) {
                folders.push(child);
            }
        }
    }
    reached == objects.nodes.count()
}

/// Builds the lists of what each user owns. Returns `None` if an object's type or owner is wrong.
fn index_objects(policy: &mut Policy) -> Option<()> {
    let mut owned = vec![Vec::new(); policy.users.ids.len()];
    for (index, node) in policy.objects.nodes.entries() {
        let ix = ObjectIx(index);
        let Some(facts) = policy.objects.get(ix) else { continue };
        let object_type = policy.catalog.type_facts(node.object_type())?;
        if policy.is_container_type(object_type.name.as_str()) != node.is_container() {
            return None;
        }
        if let Some(owner) = facts.owner.to_option() {
            owned.get_mut(owner.as_usize())?.push(ix);
        }
    }
    policy.users.owned = sets(owned);
    for ceiling in policy.ceilings.all() {
        policy.objects.set_closed(ceiling.scope, policy.ceilings.closes(ceiling.scope));
    }
    Some(())
}

fn existing(grants: &GrantList) -> impl Iterator<Item = (GrantIx, &Grant)> {
    grants.entries().map(|(index, grant)| (GrantIx(index), grant)).filter(|(_, grant)| grant.flags.exists())
}

/// Returns the grants of each user, then those of each group; `None` if a grant's subject is unknown.
fn grants_by_subject(grants: &GrantList, users: usize, groups: usize) -> Option<Vec<Vec<SubjectGrant>>> {
    let list_of = |subject: SubjectIx| match subject.unpack() {
        UserOrGroup::User(user) => Some(user.as_usize()).filter(|list| *list < users),
        UserOrGroup::Group(group) => Some(users + group.as_usize()),
    };
    // Count each subject's grants first, so that every list is allocated once with its exact size.
    let mut lengths = vec![0_usize; users + groups];
    for (_, grant) in existing(grants) {
        *lengths.get_mut(list_of(grant.subject)?)? += 1;
    }
    let mut lists: Vec<_> = lengths.into_iter().map(Vec::with_capacity).collect();
    for (ix, grant) in existing(grants) {
        lists.get_mut(list_of(grant.subject)?)?.push(grant.subject_grant(ix));
    }
    Some(lists)
}

/// Returns the grants of each role; `None` if a grant's role is unknown.
fn grants_by_role(grants: &GrantList, roles: usize) -> Option<Vec<Vec<GrantIx>>> {
    let mut lists = vec![Vec::new(); roles];
    for (ix, grant) in existing(grants) {
        if let RoleOrKeys::Role(role) = grant.content.unpack() {
            lists.get_mut(role.as_usize())?.push(ix);
        }
    }
    Some(lists)
}

/// Adds the grants to every index but the lists of their subjects and roles. Returns `None` if a scope is unknown.
fn index_grants(policy: &mut Policy, grants: &GrantList) -> Option<()> {
    let mut all_nodes = std::mem::take(&mut policy.objects.nodes);
    let mut nodes = all_nodes.unshare();
    for (ix, grant) in existing(grants) {
        if let Some(object) = grant.scope.to_option() {
            nodes.get_mut(object.as_usize()).filter(|node| node.exists())?.entries.insert(grant.entry(ix));
        }
        policy.add_to_shared_indexes(ix, grant);
    }
    policy.objects.nodes = all_nodes;
    Some(())
}

fn sets<T: Copy + Ord + Default, const N: usize>(sorted: Vec<Vec<T>>) -> PersistentVec<PersistentSet<T>, N> {
    sorted.into_iter().map(PersistentSet::from_sorted).collect()
}
