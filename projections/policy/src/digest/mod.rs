//! A digest of the data of a policy. Two policies with the same data have the same digest, whatever the order of the
//! events that led to it.
//!
//! Resources are hashed in order of their ids and refer to each other by ids, so the digest depends neither on dense
//! indexes nor on the order of valid events. It leaves out when and at which offset something was recorded, with one
//! exception: the offset at which all sessions of a user ended, because sessions are checked against it.
//!
//! All releases compute the same digest of a log, so a digest that an operator has stored can still be compared.

pub(crate) mod fields;
pub(crate) mod writer;

use crate::{
    Policy,
    containers::index::{GrantIx, GroupIx, ObjectIx, RoleIx, UserIx},
    digest::writer::DigestWriter,
};
use charter_events::{Actor, CeilingSet, Scope, SealedProfile, Subject};
use uuid::Uuid;

impl Policy {
    /// Returns the digest of the whole policy.
    pub fn digest(&self) -> [u8; 32] {
        let mut digest = DigestWriter::default();
        digest.optional(self.installation.as_ref(), |digest, name| digest.text(name.as_str()));
        self.digest_catalog(&mut digest);
        let policy = self;
        digest.items(
            "role",
            &self.roles.ids,
            |ix| policy.roles.get(RoleIx(ix)).is_some(),
            |digest, ix| {
                policy.digest_role(digest, RoleIx(ix));
            },
        );
        digest.items(
            "user",
            &self.users.ids,
            |ix| policy.users.get(UserIx(ix)).is_some(),
            |digest, ix| {
                policy.digest_user(digest, UserIx(ix));
            },
        );
        digest.items(
            "group",
            &self.groups.ids,
            |ix| policy.groups.get(GroupIx(ix)).is_some(),
            |digest, ix| {
                policy.digest_group(digest, GroupIx(ix));
            },
        );
        digest.items(
            "object",
            &self.objects.ids,
            |ix| policy.objects.node(ObjectIx(ix)).is_some(),
            |digest, ix| {
                policy.digest_object(digest, ObjectIx(ix));
            },
        );
        digest.items(
            "grant",
            &self.grants.ids,
            |ix| policy.grants.get(GrantIx(ix)).is_some(),
            |digest, ix| {
                policy.digest_grant(digest, GrantIx(ix));
            },
        );
        self.digest_credentials(&mut digest);
        self.digest_operations(&mut digest);
        self.features.digest(&mut digest);
        for ceiling in self.ceilings() {
            write_ceiling(&mut digest, &ceiling);
        }
        self.digest_escalations(&mut digest);
        digest.finish()
    }

    fn digest_escalations(&self, digest: &mut DigestWriter) {
        self.eligibilities().for_each(|eligibility| digest.fields(eligibility));
        for escalation in self.escalations() {
            digest.id(escalation.id.as_uuid());
            digest.fields(&(
                escalation.recorded.as_str(),
                escalation.ends_at.as_micros(),
                escalation.approvals.len(),
                escalation.needs_review(),
            ));
            // Hash the confirmation only if there is one, so that logs written before confirmations existed keep their
            // digests.
            if escalation.end_confirmed() == Some(true) {
                digest.text("end confirmed");
            }
        }
        for link in self.escalations.links() {
            digest.id(link.cluster.as_uuid());
            digest.id(link.user.as_uuid());
            digest.fields(&link.tag);
        }
    }

    fn digest_operations(&self, digest: &mut DigestWriter) {
        for (projection, offset) in self.skipped.iter() {
            digest.text("skipped");
            digest.text(projection.as_str());
            digest.number(offset.get());
        }
        for correction in self.clock_corrections.iter() {
            digest.text("clock corrected");
            digest.number(correction.offset.get());
            digest.number(correction.from.as_micros().cast_unsigned());
            digest.number(correction.to.as_micros().cast_unsigned());
        }
    }

    fn digest_catalog(&self, digest: &mut DigestWriter) {
        digest.text("catalog");
        digest.number(self.catalog.registered.len() as u64);
        for permission in self.permissions() {
            digest.text(permission.key.as_str());
            digest.text(permission.description.as_str());
            digest.fields(&permission.object_types);
            digest.number(u64::from(permission.deprecated));
        }
        let mut types: Vec<_> = self.object_types().collect();
        types.sort_by(|a, b| a.definition.name.cmp(&b.definition.name));
        digest.fields(&types);
        // Nothing is added without container types, so that the digests of earlier releases stay valid.
        for name in &self.catalog.container_types.registered {
            digest.fields(&("container", name));
        }
        digest.number(self.catalog.revisions.len() as u64);
        for (namespace, revision) in &self.catalog.revisions {
            digest.text(namespace.as_str());
            digest.number(u64::from(*revision));
        }
    }

    fn digest_role(&self, digest: &mut DigestWriter, ix: RoleIx) {
        let Some(role) = self.roles.get(ix) else { return };
        digest.text(role.slug.as_str());
        digest.text(role.name.as_str());
        digest.fields(&(role.scope, role.seeded));
        digest.number(role.permissions.len() as u64);
        role.permissions.iter().for_each(|pattern| digest.text(pattern.as_str()));
    }

    fn digest_user(&self, digest: &mut DigestWriter, ix: UserIx) {
        let Some(user) = self.users.get(ix) else { return };
        digest.fields(&(user.kind, user.status, user.before_deletion, user.has_password));
        digest.fields(&(user.erase_at, user.sessions_ended));
        digest.optional(user.profile.as_ref(), |digest, profile| {
            digest.bytes(profile.sealed.as_bytes());
            let SealedProfile { username, login_name, external_id, identity, sealed: _ } = profile;
            match identity {
                // Leave an absent identity out of the hash, so that digests from before identities existed still match.
                None => digest.fields(&(username, login_name, external_id)),
                Some(identity) => digest.fields(&(username, login_name, external_id, identity)),
            }
        });
    }

    fn digest_group(&self, digest: &mut DigestWriter, ix: GroupIx) {
        let Some(group) = self.groups.get(ix) else { return };
        digest.text(group.slug.as_str());
        digest.text(group.name.as_str());
        let members = self
            .groups
            .members(ix)
            .into_iter()
            .flat_map(crate::containers::persistent_set::PersistentSet::iter);
        let mut members: Vec<Uuid> = members.map(|user| self.users.ids.id(user.0)).collect();
        members.sort_unstable();
        digest.number(members.len() as u64);
        members.into_iter().for_each(|member| digest.id(member));
    }

    fn digest_object(&self, digest: &mut DigestWriter, ix: ObjectIx) {
        let Some(object) = self.object_view(ix) else { return };
        digest.text(object.object_type.as_str());
        digest.optional(object.external_id, |digest, id| digest.text(id.as_str()));
        digest.text(object.name.as_str());
        digest.optional(object.parent, |digest, id| digest.id(id.as_uuid()));
        digest.optional(object.owner, |digest, id| digest.id(id.as_uuid()));
        digest.optional(object.owner_grant, |digest, id| digest.id(id.as_uuid()));
        digest.number(u64::from(object.inherits));
    }

    fn digest_grant(&self, digest: &mut DigestWriter, ix: GrantIx) {
        let (Some(grant), Some(details)) = (self.grants.get(ix), self.grants.facts.get(ix.as_usize())) else {
            return;
        };
        match self.subject_id(grant.subject) {
            Subject::User(id) => digest.tagged("user", id.as_uuid()),
            Subject::Group(id) => digest.tagged("group", id.as_uuid()),
        }
        match grant.content.unpack() {
            crate::containers::index::RoleOrKeys::Role(role) => {
                digest.tagged("role", self.roles.ids.id(role.0))
            }
            crate::containers::index::RoleOrKeys::Key(_) | crate::containers::index::RoleOrKeys::Keys(_) => {
                digest.text("keys");
                let keys = self.patterns_of(grant.content);
                digest.number(keys.len() as u64);
                keys.iter().for_each(|key| digest.text(key.as_str()));
            }
        }
        match self.scope_of(grant.scope) {
            Scope::Global => digest.text("global"),
            Scope::Object(id) => digest.tagged("object", id.as_uuid()),
        }
        digest.number(u64::from(grant.flags.digested_bits()));
        digest.optional(Self::begin(grant), |digest, begin| digest.number(begin.as_micros() as u64));
        digest.optional(grant.expires_at.time(), |digest, end| digest.number(end.as_micros() as u64));
        match self.grants.actors.get(details.issued_by.as_usize()).and_then(Option::as_ref) {
            Some(Actor::User(id)) => digest.tagged("user", id.as_uuid()),
            Some(Actor::Service(id)) => digest.tagged("service", id.as_uuid()),
            Some(Actor::Module(namespace)) => digest.text(namespace.as_str()),
            Some(Actor::System) | None => digest.text(""),
        }
    }

    fn digest_credentials(&self, digest: &mut DigestWriter) {
        digest.text("credentials");
        digest.number(self.credentials.tokens.len() as u64);
        for (id, token) in &self.credentials.tokens {
            digest.id(id.as_uuid());
            digest.id(self.users.ids.id(token.user.0));
            digest.text(token.name.as_str());
            digest.fields(&(token.expires_at, token.mask.as_deref()));
        }
        digest.number(self.credentials.ended.len() as u64);
        for (id, (user, expires_at)) in &self.credentials.ended {
            digest.id(id.as_uuid());
            digest.id(self.users.ids.id(user.0));
            digest.number(expires_at.as_micros() as u64);
        }
    }
}

fn write_ceiling(digest: &mut DigestWriter, ceiling: &CeilingSet) {
    let write_groups = |digest: &mut DigestWriter, groups: &Vec<charter_events::GroupId>| {
        digest.number(groups.len() as u64);
        groups.iter().for_each(|group| digest.id(group.as_uuid()));
    };
    digest.tagged("ceiling", ceiling.ceiling.as_uuid());
    digest.text(ceiling.slug.as_str());
    digest.optional(ceiling.scope.object(), |digest, folder| digest.id(folder.as_uuid()));
    digest.optional(ceiling.permissions.as_ref(), |digest, keys| {
        digest.number(keys.len() as u64);
        keys.iter().for_each(|key| digest.text(key.as_str()));
    });
    digest.optional(ceiling.binds.as_ref(), write_groups);
    write_groups(digest, &ceiling.excepts);
    digest.optional(ceiling.integration, |digest, service| digest.id(service.as_uuid()));
}
