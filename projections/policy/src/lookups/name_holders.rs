//! Finds the user, group or object that a name means in a question about the past.

use crate::{Caller, Policy, state::name_history::NameKey, work};
use charter_events::{GroupId, NameTag, ObjectId, ObjectReference, Offset, UserId, reference::parse_id};
use std::{collections::BTreeMap, ops::RangeInclusive};
use uuid::Uuid;

/// A name as a caller outside applications writes it. An id counts as a name too.
#[derive(Debug, Clone, Copy)]
pub enum PastName<'a> {
    /// A user's name. The policy has no names of users, so the caller adds the tags that the name may have.
    User {
        /// The name.
        text: &'a str,
        /// Its tags, the most likely first.
        tags: &'a [NameTag],
        /// The erased users whose names the installation still keeps.
        kept: &'a [UserId],
    },
    /// A group's slug.
    Group(&'a str),
    /// An object's `type:external_id`.
    Object(&'a str),
}

/// What a name means.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NameHolder {
    /// The user, group or object.
    pub id: Uuid,
    /// The others that have had the name at any time, the latest first. It is empty if the holder had the name in the
    /// span that was asked about.
    pub others: Vec<Uuid>,
    /// Whether the span begins before the holder got the name, and an erased user has had the name. When the erased
    /// user had the name does not count, because that time would tell who they were.
    pub had_erased_holder: bool,
}

/// Why a name has no meaning.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NoNameHolder {
    /// Nothing has had the name.
    Unknown,
    /// These had the name in the span, the latest first. An answer about one of them would omit the others.
    Several(Vec<Uuid>),
}

/// A time in which one holder had a name.
struct Tenure {
    holder: Uuid,
    /// It is 0 for the name's first holder, if they were created with the name.
    since: Offset,
    /// The event that freed the name.
    until: Option<Offset>,
}

impl Policy {
    /// Finds the holder of a name in a span of policy versions. Without a span, or without a holder in the span, the
    /// name means its latest holder. An erased user has no name, unless it is kept. Ask the newest policy, which
    /// knows all holders.
    ///
    /// # Errors
    /// [`NoNameHolder`].
    #[doc(hidden)]
    pub fn holder_of_name(
        &self,
        name: PastName<'_>,
        span: Option<RangeInclusive<Offset>>,
    ) -> Result<NameHolder, NoNameHolder> {
        if let Some(id) = self.id_written_as(name) {
            return Ok(NameHolder { id, others: Vec::new(), had_erased_holder: false });
        }
        let tenures = self.tenures_of(name);
        let overlaps = |tenure: &&Tenure| {
            span.as_ref().is_some_and(|span| {
                tenure.since <= *span.end() && tenure.until.is_none_or(|until| until > *span.start())
            })
        };
        let found = |id: Uuid, others: &[Uuid]| {
            let has_name_from_start = |tenure: &Tenure| {
                tenure.holder == id && span.as_ref().is_some_and(|span| tenure.since <= *span.start())
            };
            let had_erased_holder =
                !tenures.iter().any(has_name_from_start) && self.has_nameless_holder(name);
            NameHolder { id, others: others.to_vec(), had_erased_holder }
        };
        match *holders(tenures.iter().filter(overlaps)) {
            [] => {}
            [id] => return Ok(found(id, &[])),
            ref several => return Err(NoNameHolder::Several(several.to_vec())),
        }
        match *holders(tenures.iter()) {
            [] => Err(NoNameHolder::Unknown),
            [id, ref others @ ..] => Ok(found(id, others)),
        }
    }

    /// Whether an erased user had a name, and their names are not kept.
    fn has_nameless_holder(&self, name: PastName<'_>) -> bool {
        let PastName::User { tags, kept, .. } = name else { return false };
        self.erased_holders_of(tags).iter().any(|user| !kept.contains(user))
    }

    /// Returns the erased users who had a name with one of these tags.
    #[doc(hidden)]
    pub fn erased_holders_of(&self, tags: &[NameTag]) -> Vec<UserId> {
        let tenures: Vec<Tenure> =
            tags.iter().flat_map(|tag| self.tenures(NameKey::of_user(tag), None)).collect();
        let users = holders(tenures.iter()).into_iter().map(UserId::new);
        users.filter(|user| self.user(*user).is_some_and(|it| it.profile.is_none())).collect()
    }

    /// An object's external id may look like an id, and then means that object.
    fn id_written_as(&self, name: PastName<'_>) -> Option<Uuid> {
        match name {
            PastName::User { text, .. } => {
                parse_id(text).filter(|id| self.user_ix(UserId::new(*id)).is_some())
            }
            PastName::Group(text) => parse_id(text).filter(|id| self.groups.ids.get(*id).is_some()),
            PastName::Object(text) => {
                let id = parse_id(ObjectReference::parse(text)?.name).map(ObjectId::new)?;
                let means_itself = self.resolve_object(text) == self.object(id).map(|object| object.id);
                (self.has_had_object(id) && means_itself).then(|| id.as_uuid())
            }
        }
    }

    /// Returns the tenures of a name, the latest first.
    fn tenures_of(&self, name: PastName<'_>) -> Vec<Tenure> {
        let mut tenures = match name {
            PastName::User { tags, kept, .. } => {
                let of_tag = |tag: &NameTag| self.tenures(NameKey::of_user(tag), self.user_named_by(tag));
                let has_name = |it: &Tenure| {
                    let user = self.user(UserId::new(it.holder));
                    user.is_some_and(|user| user.profile.is_some() || kept.contains(&user.id))
                };
                let mut of_each =
                    tags.iter().map(|tag| of_tag(tag).into_iter().filter(has_name).collect::<Vec<_>>());
                of_each.find(|tenures| !tenures.is_empty()).unwrap_or_default()
            }
            PastName::Group(text) => {
                let present = self.group_by_name(&Caller::System, text).map(GroupId::as_uuid);
                self.tenures(NameKey::of_group(&self.slug_to_look_up(&Caller::System, text)), present)
            }
            PastName::Object(text) => ObjectReference::parse(text).map_or_else(Vec::new, |reference| {
                let present = self.resolve_object(text).map(ObjectId::as_uuid);
                self.tenures(NameKey::of_object(reference.object_type, reference.name), present)
            }),
        };
        tenures.reverse();
        tenures
    }

    /// Returns the user whose username or external id has a tag. A login name names no user in a question.
    fn user_named_by(&self, tag: &NameTag) -> Option<Uuid> {
        let user = self.user(self.user_by_tag(tag)?)?;
        let profile = user.profile?;
        (profile.username == *tag || profile.external_id == Some(*tag)).then(|| user.id.as_uuid())
    }

    fn tenures(&self, name: NameKey, present_holder: Option<Uuid>) -> Vec<Tenure> {
        let mut taken_at: BTreeMap<Uuid, Offset> = BTreeMap::new();
        let mut tenures = Vec::new();
        for change in self.name_history.of(name) {
            work::count(1);
            let holder = change.holder();
            if change.is_taking() {
                taken_at.insert(holder, change.offset());
            } else {
                let since = taken_at.remove(&holder).unwrap_or_default();
                tenures.push(Tenure { holder, since, until: Some(change.offset()) });
            }
        }
        tenures.extend(present_holder.map(|holder| Tenure {
            holder,
            since: taken_at.get(&holder).copied().unwrap_or_default(),
            until: None,
        }));
        tenures
    }
}

/// Returns each holder once, in the order of their first tenure in the list.
fn holders<'a>(tenures: impl Iterator<Item = &'a Tenure>) -> Vec<Uuid> {
    let mut seen = std::collections::BTreeSet::new();
    tenures.map(|tenure| tenure.holder).filter(|holder| seen.insert(*holder)).collect()
}
